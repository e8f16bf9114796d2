// SPDX-License-Identifier: BSD-3-Clause
//! The transport that PEER_TRANSPORT names, in its default configuration.

use libp2p::identity::Keypair;
use libp2p::{Swarm, SwarmBuilder, noise, tcp, tls, yamux};

use crate::{Outcome, Protocols};

pub fn listen(key: Keypair, protocols: Protocols) -> Outcome<Swarm<Protocols>> {
    let name = std::env::var("PEER_TRANSPORT").unwrap_or_default();
    let builder = SwarmBuilder::with_existing_identity(key).with_tokio();
    let mut swarm = match name.as_str() {
        "" | "tcp" => builder
            .with_tcp(tcp::Config::default(), tls::Config::new, yamux::Config::default)?
            .with_behaviour(|_| protocols)?
            .build(),
        "noise" => builder
            .with_tcp(tcp::Config::default(), noise::Config::new, yamux::Config::default)?
            .with_behaviour(|_| protocols)?
            .build(),
        "mplex" => builder
            .with_tcp(tcp::Config::default(), noise::Config::new, libp2p_mplex::Config::default)?
            .with_behaviour(|_| protocols)?
            .build(),
        "quic" => builder.with_quic().with_behaviour(|_| protocols)?.build(),
        _ => return Err(format!("PEER_TRANSPORT must be tcp, noise, mplex or quic, not {name}").into()),
    };
    let address = if name == "quic" { "/ip4/127.0.0.1/udp/0/quic-v1" } else { "/ip4/127.0.0.1/tcp/0" };
    swarm.listen_on(address.parse()?)?;
    Ok(swarm)
}
