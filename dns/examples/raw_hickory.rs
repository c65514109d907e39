//! `raw_hickory ADDRESS`: the least that a DNS server on hickory's codec can do, as a yardstick for `cargo compare dns`.
//! One blocking socket; every query is decoded and gets the same address.

use std::net::{Ipv4Addr, UdpSocket};

use anyhow::Context;
use hickory_proto::op::Message;
use hickory_proto::rr::{RData, Record};

fn main() -> anyhow::Result<()> {
    let socket = UdpSocket::bind(std::env::args().nth(1).context("usage: raw_hickory ADDRESS")?)?;
    let mut buffer = [0; 4096];
    loop {
        let (length, client) = socket.recv_from(&mut buffer)?;
        let Ok(query) = Message::from_vec(&buffer[..length]) else { continue };
        let mut response = Message::response(query.metadata.id, query.metadata.op_code);
        let answer = |name| Record::from_rdata(name, 5, RData::A(Ipv4Addr::new(192, 0, 2, 1).into()));
        response.answers = query.queries.iter().map(|question| answer(question.name().clone())).collect();
        response.queries = query.queries;
        socket.send_to(&response.to_vec()?, client)?;
    }
}
