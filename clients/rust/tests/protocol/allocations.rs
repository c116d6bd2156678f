//! What a call allocates. Each thread has its own counts, so other tests do not add to them.
#![allow(unsafe_code)]

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;
use std::sync::Arc;

use cell_runtime::{Client, Context, Result, Server, Service};

use crate::mock::*;

thread_local! {
    static BLOCKS_AND_BYTES: Cell<(usize, usize)> = const { Cell::new((0, 0)) };
}

struct Counter;

#[global_allocator]
static COUNTER: Counter = Counter;

// SAFETY: each request goes to the system's allocator unchanged.
unsafe impl GlobalAlloc for Counter {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let (blocks, bytes) = BLOCKS_AND_BYTES.get();
        BLOCKS_AND_BYTES.set((blocks + 1, bytes + layout.size()));
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        unsafe { System.dealloc(block, layout) }
    }
}

async fn echo(_: Arc<()>, _: Context, text: String) -> Result<String> {
    Ok(text)
}

#[test]
fn client_and_server_allocate_little_for_a_call() {
    const CALLS: usize = 100;
    let node = Node::new();
    let client = Client::at(&node.rundir, "echo");
    let call = || client.unary::<String>(GREET, "Ada".to_owned());
    let (blocks, bytes) = block_on(async {
        let listener = tokio::net::UnixListener::bind(node.rundir.join("cells/echo.sock")).unwrap();
        let server = Server::new().service(Service::new("Test", b"", ()).unary(GREET, echo));
        tokio::spawn(async move { server.serve_on(listener.accept().await.unwrap().0).await });
        call().await.unwrap();
        BLOCKS_AND_BYTES.take();
        for _ in 0..CALLS {
            call().await.unwrap();
        }
        BLOCKS_AND_BYTES.take()
    });
    // A future is copied several times before it runs, so its size counts, too.
    let (blocks, bytes, future) = (blocks / CALLS, bytes / CALLS, size_of_val(&call()));
    assert!(
        blocks <= 13 && bytes <= 2200 && future <= 1600,
        "{blocks} blocks, {bytes} bytes, and a future of {future} bytes"
    );
}
