//! Makes clients trust the lab's certificate under `--https`, without touching the system's store.
//!
//! Most clients read their root certificates from a file that an environment variable names. For each such variable,
//! the lab writes a *bundle*: the roots that the client would have had, and the lab's own. So a client can still reach
//! other servers, such as its model's API.
//!
//! The lab's root comes first in a bundle, because Java's `keytool` imports only the first certificate of a file.

use std::cell::LazyCell;
use std::fs::File;
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{env, process};

use retryscope_platform::files::create_private;
use tempfile::TempDir;
use tokio_rustls::rustls::ClientConfig;
use tokio_rustls::rustls::pki_types::CertificateDer;

use crate::http::certificate::{ServerCertificate, certificate_pem};

const ROOT_FILE: &str = "root.pem";
const BUNDLE_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// Also read by Go and by Python's httpx.
const OPENSSL_VARIABLE: &str = "SSL_CERT_FILE";
/// A list of folders, which the lab only reads.
const OPENSSL_FOLDERS_VARIABLE: &str = "SSL_CERT_DIR";
const REQUESTS_VARIABLE: &str = "REQUESTS_CA_BUNDLE";
const CURL_VARIABLE: &str = "CURL_CA_BUNDLE";
/// Node.js adds these roots to its own.
const NODE_VARIABLE: &str = "NODE_EXTRA_CA_CERTS";

/// The system's bundle on Debian, Fedora, openSUSE, and macOS or Alpine.
const SYSTEM_BUNDLES: [&str; 4] = [
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/ssl/cert.pem",
];

/// The lab's root and the bundles, in a private folder. Dropping it removes the folder. No file holds a key of the lab.
#[derive(Debug)]
pub(crate) struct Trust {
    folder: TempDir,
    /// For the requests that the lab sends to itself.
    pub client_config: Arc<ClientConfig>,
}

impl Trust {
    pub(super) fn create(certificate: &ServerCertificate) -> io::Result<Self> {
        let mut builder = tempfile::Builder::new();
        #[cfg(unix)]
        builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700));
        // The folder's path is absolute, so the client may change its working directory.
        let folder = builder.prefix("retryscope-").tempdir()?;
        let trust = Self { folder, client_config: Arc::clone(&certificate.client) };

        let root = certificate_pem(&certificate.root).into_bytes();
        create_private(&trust.root_file())?.write_all(&root)?;
        for (variable, earlier) in earlier_roots() {
            create_private(&trust.bundle_file(variable))?.write_all(&[&root[..], &earlier].concat())?;
        }
        Ok(trust)
    }

    /// The lab's root certificate alone, for a client that reads none of the variables.
    pub(crate) fn root_file(&self) -> PathBuf {
        self.folder.path().join(ROOT_FILE)
    }

    pub(crate) fn set_variables(&self, client: &mut process::Command) {
        for variable in [OPENSSL_VARIABLE, REQUESTS_VARIABLE, CURL_VARIABLE, NODE_VARIABLE] {
            client.env(variable, self.bundle_file(variable));
        }
    }

    fn bundle_file(&self, variable: &str) -> PathBuf {
        self.folder.path().join(format!("{}.pem", variable.to_ascii_lowercase()))
    }
}

/// For each variable that the lab sets, the roots that its clients would have had without the lab.
///
/// If such a variable is not set, its clients fall back on others. They ignore those once the lab has set it.
fn earlier_roots() -> [(&'static str, Vec<u8>); 4] {
    let system = LazyCell::new(system_roots);
    let variable_or_system = |variable| roots_in_variable(variable).unwrap_or_else(|| system.clone());
    // The folders go first, because a file may lack its last line break.
    let openssl_file_and_folders = || [roots_in_openssl_folders(), variable_or_system(OPENSSL_VARIABLE)].concat();
    [
        (OPENSSL_VARIABLE, roots_in_variable(OPENSSL_VARIABLE).unwrap_or_else(openssl_file_and_folders)),
        (CURL_VARIABLE, roots_in_variable(CURL_VARIABLE).unwrap_or_else(openssl_file_and_folders)),
        (REQUESTS_VARIABLE, roots_in_variable(REQUESTS_VARIABLE).unwrap_or_else(|| variable_or_system(CURL_VARIABLE))),
        (NODE_VARIABLE, roots_in_variable(NODE_VARIABLE).unwrap_or_default()),
    ]
}

/// The roots that a variable names, or `None` if it is not set. An unreadable file gave its client no roots either.
fn roots_in_variable(variable: &str) -> Option<Vec<u8>> {
    let path = PathBuf::from(env::var_os(variable).filter(|path| !path.is_empty())?);
    // requests also accepts a folder of certificates.
    if path.is_dir() {
        return Some(roots_in_folder(&path));
    }
    Some(read_bundle(&path).unwrap_or_default())
}

fn roots_in_openssl_folders() -> Vec<u8> {
    let Some(folders) = env::var_os(OPENSSL_FOLDERS_VARIABLE) else { return Vec::new() };
    env::split_paths(&folders).flat_map(|folder| roots_in_folder(&folder)).collect()
}

fn roots_in_folder(folder: &Path) -> Vec<u8> {
    to_bundle(&rustls_native_certs::load_certs_from_paths(None, Some(folder)).certs)
}

fn system_roots() -> Vec<u8> {
    // If either variable is set, `load_native_certs` returns its roots instead of the system's.
    let is_overridden =
        [OPENSSL_VARIABLE, OPENSSL_FOLDERS_VARIABLE].into_iter().any(|name| env::var_os(name).is_some());
    if is_overridden && let Some(bundle) = SYSTEM_BUNDLES.iter().find_map(|path| read_bundle(Path::new(path)).ok()) {
        return bundle;
    }
    to_bundle(&rustls_native_certs::load_native_certs().certs)
}

/// The bytes are not parsed, because a client may understand more than the lab, such as OpenSSL's trust settings.
fn read_bundle(path: &Path) -> io::Result<Vec<u8>> {
    let mut bundle = Vec::new();
    File::open(path)?.take(BUNDLE_BYTES_MAX).read_to_end(&mut bundle)?;
    Ok(bundle)
}

fn to_bundle(certificates: &[CertificateDer<'_>]) -> Vec<u8> {
    certificates.iter().flat_map(|certificate| certificate_pem(certificate).into_bytes()).collect()
}
