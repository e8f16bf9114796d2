# SPDX-License-Identifier: BSD-3-Clause
# Links and lanes: pure protocol engines, the Asio code that runs them, the simulated network, and the HTTP server.
troupe_sources(sources .)
# Every node needs the HTTP server, the TLS of clusters and the simulated network. All else is for peers.
troupe_take(core sources admission/host_key errors http/ sim/ identify/ ping/ tcp/acceptor "tls/(cluster_|without_cleanup)"
  "address/(endpoint|interfaces|ip_network|own_addresses|socket_address|socket_owner)")
troupe_part(troupe_transport plain ${core})
troupe_part(troupe_p2p_transport plain ${sources})
