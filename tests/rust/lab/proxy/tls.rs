//! HTTPS upstreams.

use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};
use retryscope_tools::http::certificate::certificate_pem;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;
use tokio_rustls::rustls::{ServerConfig, ServerConnection, StreamOwned};

use super::server::Server;
use super::*;

fn params(name: &str, is_ca: IsCa) -> CertificateParams {
    let mut params = CertificateParams::new([name.to_owned()]).expect("a name");
    params.is_ca = is_ca;
    params
}

fn serve_tls(certificate: &rcgen::Certificate, key: &KeyPair) -> Server {
    let key = PrivateKeyDer::Pkcs8(key.serialize_der().into());
    #[expect(deprecated, reason = "the provider that the lab uses")]
    let provider = Arc::new(tokio_rustls::rustls::crypto::ring::default_provider());
    let config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .expect("TLS versions")
        .with_no_client_auth()
        .with_single_cert(vec![certificate.der().clone()], key);
    let config = Arc::new(config.expect("a configuration"));
    Server::on(TcpListener::bind("127.0.0.1:0").expect("a free port"), move |tcp| {
        let mut stream = StreamOwned::new(ServerConnection::new(Arc::clone(&config)).expect("a session"), tcp);
        if Request::read(&mut stream).is_some() {
            respond(&mut stream, 201, "set-cookie: sid=1; Secure; HttpOnly\r\n", r#"{"id":1}"#);
        }
    })
}

#[test]
fn only_a_trusted_current_certificate_for_the_host_is_accepted() {
    const CA: IsCa = IsCa::Ca(BasicConstraints::Unconstrained);
    let [key, ca_key] = [(); 2].map(|()| KeyPair::generate().expect("a key"));
    let ca = params("ca", CA).self_signed(&ca_key).expect("a certificate");
    let authority = Issuer::new(params("ca", CA), ca_key);
    let issued = params("127.0.0.1", IsCa::NoCa).signed_by(&key, &authority).expect("a certificate");
    let mut expired = params("127.0.0.1", CA);
    expired.not_after = rcgen::date_time_ymd(2001, 1, 1);
    let [self_signed, other_host, expired] = [params("127.0.0.1", CA), params("other", CA), expired]
        .map(|params| params.self_signed(&key).expect("a certificate"));
    let file = env::temp_dir().join(format!("retryscope-ca-{}.pem", std::process::id()));

    for (name, presented, trusted, status) in [
        ("issued", &issued, &ca, 201),
        ("self-signed", &self_signed, &self_signed, 201),
        ("untrusted issuer", &issued, &other_host, 502),
        ("untrusted self-signed", &self_signed, &ca, 502),
        ("other host", &other_host, &other_host, 502),
        ("expired", &expired, &expired, 502),
    ] {
        std::fs::write(&file, format!("\u{feff}{}", certificate_pem(trusted.der()))).expect("a file");
        let options = Options { ca_cert: Some(file.clone()), ..Options::default() };
        let server = serve_tls(presented, &key);
        let lab = open_proxy(&format!("https://{}", server.address), None, setup("none"), options);
        let response = order(&lab, None).expect("a response");
        assert_eq!(response.status, status, "{name}: {}", response.text);
        assert_eq!(response.head.contains("sid=1; httponly"), status == 201, "{name}");
        assert_eq!(
            finish(&lab).result.trouble.is_some_and(|error| error.contains("--ca-cert")),
            status == 502,
            "{name}"
        );
    }
    std::fs::remove_file(file).expect("the file exists");
}
