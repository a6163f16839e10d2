//! The certificate with which the lab serves HTTPS.
//!
//! Each start makes a new *root*, which clients trust, and a server certificate that the root signs. The root's private
//! key is dropped after that one signature, so trusting the root means trusting only this server.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, KeyUsagePurpose,
    SanType,
};
use retryscope_platform::interfaces;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::server::NoServerSessionStorage;
use tokio_rustls::rustls::{ClientConfig, RootCertStore, ServerConfig};

use super::BoxError;
use super::tls::provider;

/// Allows for a client whose clock is behind, as in a virtual machine.
const BACKDATING: Duration = Duration::from_hours(24);
/// Apple's systems reject a server certificate that is valid for more than 825 days.
const LIFETIME: Duration = Duration::from_hours(365 * 24);
/// RFC 7468, section 2.
const PEM_LINE_LENGTH: usize = 64;

#[derive(Debug)]
pub(crate) struct ServerCertificate {
    pub root: CertificateDer<'static>,
    /// Holds the server's certificate and its private key.
    pub server: Arc<ServerConfig>,
    /// For a client that trusts only `root`.
    pub client: Arc<ClientConfig>,
}

impl ServerCertificate {
    /// A certificate for a server that listens on `ip`.
    pub(crate) fn generate(ip: IpAddr) -> Result<Self, BoxError> {
        // Python 3.13 and later require the root's key usage, and the server certificate's authority key identifier.
        let mut root_params = params("retryscope lab root");
        root_params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        root_params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
        let root_key = KeyPair::generate()?;
        let root = root_params.self_signed(&root_key)?.der().clone();

        let mut server_params = params("retryscope lab");
        server_params.is_ca = IsCa::ExplicitNoCa;
        server_params.subject_alt_names = names(ip)?;
        server_params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        server_params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        server_params.use_authority_key_identifier_extension = true;
        let server_key = KeyPair::generate()?;
        let certificate = server_params.signed_by(&server_key, &Issuer::new(root_params, root_key))?;

        let server = server_config(certificate.der().clone(), &server_key)?;
        let client = client_config(root.clone())?;
        Ok(Self { root, server: Arc::new(server), client: Arc::new(client) })
    }
}

fn params(name: &str) -> CertificateParams {
    let now = SystemTime::now();
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, name);
    params.not_before = (now - BACKDATING).into();
    params.not_after = (now + LIFETIME).into();
    params
}

/// The names under which a client can reach a server that listens on `ip`.
fn names(ip: IpAddr) -> Result<Vec<SanType>, rcgen::Error> {
    let mut addresses = vec![ip];
    if ip.is_unspecified() {
        // A socket on `::` may also accept IPv4, but one on `0.0.0.0` never accepts IPv6.
        let own = interfaces::addresses().into_iter().map(|interface| interface.ip);
        let loopback = [Ipv4Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into()];
        addresses.extend(own.chain(loopback).filter(|own| own.is_ipv4() || ip.is_ipv6()));
        addresses.sort_unstable();
        addresses.dedup();
    }

    let mut names: Vec<SanType> = addresses.iter().copied().map(SanType::IpAddress).collect();
    if addresses.iter().any(IpAddr::is_loopback) {
        names.push(SanType::DnsName("localhost".try_into()?));
    }
    Ok(names)
}

fn server_config(certificate: CertificateDer<'static>, key: &KeyPair) -> Result<ServerConfig, BoxError> {
    let mut config = ServerConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(vec![certificate], PrivateKeyDer::Pkcs8(key.serialize_der().into()))?;
    // A client that closes its socket with an unread session ticket resets the connection, which can lose its request.
    config.send_tls13_tickets = 0;
    config.session_storage = Arc::new(NoServerSessionStorage {});
    Ok(config)
}

fn client_config(root: CertificateDer<'static>) -> Result<ClientConfig, BoxError> {
    let mut roots = RootCertStore::empty();
    roots.add(root)?;
    let builder = ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions()?;
    Ok(builder.with_root_certificates(roots).with_no_client_auth())
}

/// A certificate in PEM format. rcgen's own encoder would add two crates to the build.
pub fn certificate_pem(certificate: &[u8]) -> String {
    let mut pem = "-----BEGIN CERTIFICATE-----\n".to_owned();
    for bytes in certificate.chunks(PEM_LINE_LENGTH / 4 * 3) {
        STANDARD.encode_string(bytes, &mut pem);
        pem.push('\n');
    }
    pem + "-----END CERTIFICATE-----\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_on_one_address_gets_no_other() {
        let ip: IpAddr = "192.0.2.1".parse().unwrap();

        assert_eq!(names(ip).unwrap(), [SanType::IpAddress(ip)]);
    }

    #[test]
    fn a_server_on_every_interface_gets_the_loopback_names_of_its_family() {
        let names = names(Ipv4Addr::UNSPECIFIED.into()).unwrap();

        assert!(names.contains(&SanType::IpAddress(Ipv4Addr::LOCALHOST.into())));
        assert!(names.contains(&SanType::DnsName("localhost".try_into().unwrap())));
        assert!(!names.contains(&SanType::IpAddress(Ipv6Addr::LOCALHOST.into())));
    }
}
