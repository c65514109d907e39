use identity::revocation_list::{Entry, Subject};
use mesh::request::{AccessRequest, authorize};

use super::*;

#[test]
fn a_revoked_workload_is_denied_and_no_endpoint() {
    let web: SpiffeId = "spiffe://east.demo/ns/default/sa/web".parse().unwrap();
    let mut sources = ClusterFixture::new().sources();
    let mut compiler = Compiler::new(sources.clone(), &mut allocate);
    let entry = Entry { subject: Subject::Workload(web.clone()), revoked_at_ms: 0, reason: String::new() };
    Arc::make_mut(&mut sources.trust).revoked.entries.insert(entry.subject.key(), entry);
    sources.revocations = sources.trust.revocations(&sources.accepted);
    compiler.update(sources, &mut allocate);
    assert!(service(compiler.snapshot(), "default/web").unwrap().endpoints.is_empty());

    let encoded = compiler.snapshot().get(Kind::Workload, "default/web-1").unwrap();
    let message = api::discovery::Workload::decode(encoded.bytes.as_slice()).unwrap();
    let config = Workload::try_from(&message).unwrap().config;
    let allows = |peer| authorize(&config.inbound, &AccessRequest { peer, ..AccessRequest::default() }).outcome.is_ok();
    assert!(!allows(Some(&web)) && allows(None));
}
