use std::net::SocketAddr;
use std::sync::Arc;

use dial::Dialer;
use hickory_proto::op::{Message, Query, ResponseCode};
use hickory_proto::rr::{Name, RData, Record, RecordType};
use mesh::model::{MeshInfo, View};
use tokio::sync::watch;

use super::exchange::*;
use super::relay::*;

const MESH_NAME: &str = "Reviews.default.svc.ClusterSet.local.";

#[derive(Clone, Copy)]
enum Server {
    /// Gives every name the address 192.0.2.x.
    Answers(u8),
    Says(ResponseCode),
    Silent,
}

async fn start(server: Server) -> SocketAddr {
    let socket = Dialer::unmarked().bind_udp("127.0.0.1:0".parse().unwrap()).await.unwrap();
    let address = socket.local_addr().unwrap();
    telemetry::spawn(async move {
        let mut buffer = [0; 512];
        while let Ok((length, client)) = socket.recv_from(&mut buffer).await {
            let query = Message::from_vec(&buffer[..length]).unwrap();
            let mut response = Message::response(query.metadata.id, query.metadata.op_code);
            match server {
                Server::Answers(last) => {
                    let data = RData::A(std::net::Ipv4Addr::new(192, 0, 2, last).into());
                    response.add_answer(Record::from_rdata(query.queries[0].name().clone(), 5, data));
                }
                Server::Says(code) => response.metadata.response_code = code,
                Server::Silent => continue,
            }
            socket.send_to(&response.to_vec().unwrap(), client).await.unwrap();
        }
    });
    address
}

/// A cluster in which `db.example.org` is a host name of an import.
fn view() -> Arc<View> {
    let mesh = MeshInfo {
        mesh_id: "demo".parse().unwrap(),
        cluster: "east".parse().unwrap(),
        trust_domain: "east.demo".parse().unwrap(),
        roots: Vec::new(),
        bundle_serial: 1,
        evacuation: None,
        holder_epoch: Default::default(),
        host_names: [("db.example.org".to_owned(), "shop/db".parse().unwrap())].into(),
    };
    Arc::new(View { mesh: Some(Arc::new(mesh)), ..View::default() })
}

/// The address in the relay's response, or else its code.
async fn resolve(name: &str, shim: Server, name_server: Server) -> String {
    let relay = DnsRelay::new(&start(shim).await.to_string(), Dialer::unmarked(), watch::channel(view()).1);
    let mut query = Message::query();
    query.add_query(Query::query(Name::from_ascii(name).unwrap(), RecordType::A));
    let response = relay.answer(&query.to_vec().unwrap(), start(name_server).await, Transport::Udp).await;
    let response = Message::from_vec(&response.unwrap()).unwrap();
    assert_eq!(response.metadata.id, query.metadata.id);
    response.answers.first().map_or(format!("{:?}", response.metadata.response_code), |it| it.data.to_string())
}

#[tokio::test]
async fn only_names_of_the_mesh_go_to_the_shim() {
    let (shim, without_zone) = (Server::Answers(1), Server::Says(ResponseCode::NXDomain));
    assert_eq!(resolve(MESH_NAME, shim, without_zone).await, "192.0.2.1");
    for other in ["example.org.", "a.svc.clusterset.local.default.svc.cluster.local.", "a.myclusterset.local."] {
        assert_eq!(resolve(other, shim, Server::Answers(2)).await, "192.0.2.2", "{other}");
    }
}

#[tokio::test]
async fn without_the_shim_only_a_name_server_that_has_the_zone_is_believed() {
    for shim in [Server::Silent, Server::Says(ResponseCode::ServFail)] {
        assert_eq!(resolve(MESH_NAME, shim, Server::Answers(2)).await, "192.0.2.2");
    }
    assert_eq!(resolve(MESH_NAME, Server::Silent, Server::Says(ResponseCode::NXDomain)).await, "ServFail");
}

#[tokio::test]
async fn a_host_name_goes_to_the_shim_and_never_gets_its_real_address() {
    let shim = Server::Answers(1);
    let name_server = Server::Answers(2);

    assert_eq!(resolve("DB.example.org.", shim, name_server).await, "192.0.2.1");
    assert_eq!(resolve("db.example.org.", Server::Silent, name_server).await, "ServFail");
    for other in ["a.db.example.org.", "db.example.org.default.svc.cluster.local."] {
        assert_eq!(resolve(other, shim, name_server).await, "192.0.2.2", "{other}");
    }
}
