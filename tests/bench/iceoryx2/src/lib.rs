//! The bench's call through iceoryx2's request-response. peer_iceoryx2.c declares these functions.
//!
//! The setup is that of iceoryx2's own latency benchmark: one client, one server, a buffer of one
//! response, payloads written in loaned shared memory, and polling without a pause. The client
//! loans its next request while it waits.
//! Any failure aborts the process.

use iceoryx2::port::client::Client;
use iceoryx2::prelude::*;
use iceoryx2::request_mut_uninit::RequestMutUninit;
use iceoryx2::service::port_factory::request_response::PortFactory;
use std::ffi::{CStr, c_char, c_void};
use std::mem::MaybeUninit;

const TEXT_BYTES: usize = 16;
const REPLY_BYTES: usize = 24;

#[derive(Debug, ZeroCopySend)]
#[repr(C)]
pub struct Request {
    text: [u8; TEXT_BYTES],
    number: u64,
}

type Reply = [u8; REPLY_BYTES];
type Loan = RequestMutUninit<ipc::Service, MaybeUninit<Request>, (), Reply, ()>;
type EchoService = PortFactory<ipc::Service, Request, (), Reply, ()>;

pub struct EchoClient {
    port: Client<ipc::Service, Request, (), Reply, ()>,
    next: Option<Loan>,
}

/// The service, with its files in `dir`. Its shared memory has names that begin with `prefix`.
fn open(dir: &CStr, prefix: &CStr) -> &'static EchoService {
    let mut config = Config::default();
    config
        .global
        .set_root_path(&Path::new(dir.to_bytes()).unwrap());
    config.global.prefix = FileName::new(prefix.to_bytes()).unwrap();
    let node = NodeBuilder::new()
        .config(&config)
        .signal_handling_mode(SignalHandlingMode::Disabled)
        .create::<ipc::Service>()
        .unwrap();
    let service = Box::leak(Box::new(node))
        .service_builder(&"echo".try_into().unwrap())
        .request_response::<Request, Reply>()
        .max_servers(1)
        .max_clients(1)
        .max_active_requests_per_client(1)
        .max_response_buffer_size(1)
        .open_or_create()
        .unwrap();
    Box::leak(Box::new(service))
}

/// The same as bench_answer() of bench.h.
fn answer(request: &Request) -> Reply {
    let mut reply = [0; REPLY_BYTES];
    reply[..TEXT_BYTES].copy_from_slice(&request.text);
    for (i, letter) in reply[TEXT_BYTES..].iter_mut().enumerate() {
        *letter = b'a' + (request.number >> (4 * i) & 15) as u8;
    }
    reply
}

/// # Safety
/// `dir` and `prefix` are C strings.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn iceoryx2_serve(
    dir: *const c_char,
    prefix: *const c_char,
    on_ready: extern "C" fn(*mut c_void),
    userdata: *mut c_void,
) -> ! {
    let service = unsafe { open(CStr::from_ptr(dir), CStr::from_ptr(prefix)) };
    let server = service.server_builder().create().unwrap();
    on_ready(userdata);
    loop {
        if let Some(request) = server.receive().unwrap() {
            let response = request.loan_uninit().unwrap();
            response.write_payload(answer(&request)).send().unwrap();
        }
    }
}

/// # Safety
/// `dir` and `prefix` are C strings.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn iceoryx2_connect(
    dir: *const c_char,
    prefix: *const c_char,
) -> Box<EchoClient> {
    let service = unsafe { open(CStr::from_ptr(dir), CStr::from_ptr(prefix)) };
    let port = service.client_builder().create().unwrap();
    let next = Some(port.loan_uninit().unwrap());
    Box::new(EchoClient { port, next })
}

#[unsafe(no_mangle)]
pub extern "C" fn iceoryx2_call(
    client: &mut EchoClient,
    text: &[u8; TEXT_BYTES],
    number: u64,
    ret_reply: &mut Reply,
) {
    let request = client.next.take().unwrap();
    let text = *text;
    let pending = request
        .write_payload(Request { text, number })
        .send()
        .unwrap();
    client.next = Some(client.port.loan_uninit().unwrap());
    loop {
        if let Some(response) = pending.receive().unwrap() {
            *ret_reply = *response;
            return;
        }
    }
}
