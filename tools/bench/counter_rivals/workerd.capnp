# SPDX-License-Identifier: BSD-3-Clause
# serve.mjs supplies the socket and the folder.
using Workerd = import "/workerd/workerd.capnp";

const counters :Workerd.Worker = (
  compatibilityDate = "2026-01-01",
  modules = [(name = "counter", esModule = embed "workerd_counter.mjs")],
  bindings = [(name = "counters", durableObjectNamespace = "Counter")],
  # Objects stay in memory, as troupe's do. Otherwise each would be closed after 10 idle seconds.
  durableObjectNamespaces = [(className = "Counter", uniqueKey = "counters", enableSql = true, preventEviction = true)],
  durableObjectStorage = (localDisk = "data"),
);

const config :Workerd.Config = (
  sockets = [(name = "http", http = (), service = "counters")],
  services = [
    (name = "counters", worker = .counters),
    (name = "data", disk = (writable = true)),
    (name = "internet", network = (allow = [])),
  ],
);
