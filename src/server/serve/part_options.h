// The options of the parts of a Server, derived from its configuration.
#pragma once

#include <functional>
#include <string>

#include "archive/format/archive_files.h"
#include "base/host_port.h"
#include "base/result.h"
#include "cluster/common/node_options.h"
#include "env/logger.h"
#include "http/server.h"
#include "peer/tcp_links.h"
#include "server/config/config.h"
#include "service/layer.h"

namespace quorate::server {

struct LinkEvents {
  std::function<void(const std::string& member)> on_mistaken;  // peer::TcpOptions
  peer::CertificateEvents certificate;
};

// Sets `config.peer` if it names no port, so that a node that opens again keeps its port. `config`
// outlives the node.
cluster::MakeLinks LinksOf(Config& config, const LinkEvents& events, const peer::TcpDeps& deps);

archive::ArchivePlace ArchivePlaceOf(const Config& config);

// Where the HTTP server listens.
Result<HostPort> AddressOf(const Config& config);
Result<service::ServiceOptions> ServiceOptionsOf(const Config& config);
Result<http::HttpOptions> HttpOptionsOf(const Config& config, env::Logger& logger);

}  // namespace quorate::server
