//! The JSON routes of http_cell.c in actix-web.
//!
//! usage: bench-actix ADDRESS WORKERS [CERTIFICATE KEY]

use actix_web::{App, HttpServer, rt, web};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject};
use serde::{Deserialize, Serialize};
use std::error::Error;

#[derive(Deserialize)]
struct Request {
    text: String,
    #[serde(default)]
    number: u64,
}

#[derive(Serialize)]
struct Reply {
    text: String,
}

fn echo(mut text: String, number: u64) -> web::Json<Reply> {
    text.extend((0..8).map(|i| char::from(b'a' + (number >> (4 * i) & 15) as u8)));
    web::Json(Reply { text })
}

async fn get(number: web::Path<u64>, query: web::Query<Request>) -> web::Json<Reply> {
    echo(query.into_inner().text, *number)
}

async fn post(web::Json(request): web::Json<Request>) -> web::Json<Reply> {
    echo(request.text, request.number)
}

// ring lacks post-quantum key exchange, which no peer uses here. It builds faster than aws-lc.
#[allow(deprecated)]
fn tls(certificate: &str, key: &str) -> Result<rustls::ServerConfig, Box<dyn Error>> {
    let chain = CertificateDer::pem_file_iter(certificate)?.collect::<Result<_, _>>()?;
    let key = PrivateKeyDer::from_pem_file(key)?;
    let provider = rustls::crypto::ring::default_provider();
    let builder = rustls::ServerConfig::builder_with_provider(provider.into())
        .with_safe_default_protocol_versions()?
        .with_no_client_auth();

    Ok(builder.with_single_cert(chain, key)?)
}

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().collect();
    let [_, address, workers, files @ ..] = arguments.as_slice() else {
        return Err("usage: bench-actix ADDRESS WORKERS [CERTIFICATE KEY]".into());
    };
    let server = HttpServer::new(|| {
        App::new()
            .route("/echo/{number}", web::get().to(get))
            .route("/echo", web::post().to(post))
    })
    .workers(workers.parse()?);
    let server = match files {
        [certificate, key] => server.bind_rustls_0_23(address, tls(certificate, key)?)?,
        _ => server.bind(address)?,
    };

    Ok(rt::System::new().block_on(async { server.run().await })?)
}
