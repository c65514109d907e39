//! A company's root and its intermediates, made by openssl.

use std::path::PathBuf;
use std::process::Command;

pub(crate) const RSA_PKCS1: &str = "openssl genrsa -traditional 2048";
pub(crate) const P256_SEC1: &str = "openssl ecparam -genkey -name prime256v1";
pub(crate) const CA: &str = "basicConstraints=critical,CA:TRUE,pathlen:0\nkeyUsage=critical,keyCertSign";

pub(crate) struct Corporate(tempfile::TempDir);

impl Corporate {
    pub(crate) fn new() -> Self {
        multicluster_tests::require_tool("openssl");
        let corporate = Self(tempfile::tempdir().unwrap());
        corporate
            .sh("openssl req -x509 -newkey rsa:2048 -nodes -keyout root.key -out root.pem -subj /CN=Root -days 400");
        corporate
    }

    /// A directory in Istio's layout. All have one subject, with an attribute that occurs twice.
    pub(crate) fn intermediate(&self, name: &str, key: &str, extensions: &str) -> PathBuf {
        self.sh(&format!(
            "mkdir {name}; cd {name}; {key} > ca-key.pem; echo '{extensions}' > extensions
             openssl req -new -key ca-key.pem -subj /DC=com/DC=example/CN=Mesh |
               openssl x509 -req -CA ../root.pem -CAkey ../root.key -days 20 -extfile extensions -out ca-cert.pem
             cp ../root.pem root-cert.pem; cat ca-cert.pem root-cert.pem > cert-chain.pem"
        ));
        self.0.path().join(name)
    }

    /// Changes a directory to cert-manager's layout.
    pub(crate) fn rename_for_cert_manager(&self, name: &str) {
        self.sh(&format!(
            "cd {name}; mv ca-cert.pem tls.crt; mv ca-key.pem tls.key; mv root-cert.pem ca.crt; rm *.pem"
        ));
    }

    pub(crate) fn sh(&self, script: &str) {
        let output = Command::new("sh").args(["-ec", script]).current_dir(self.0.path()).output().unwrap();
        assert!(output.status.success(), "{script}: {}", String::from_utf8_lossy(&output.stderr));
    }
}
