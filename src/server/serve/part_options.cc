#include "server/serve/part_options.h"

#include <fmt/format.h>
#include <sys/un.h>

#include <chrono>
#include <filesystem>
#include <memory>
#include <optional>
#include <utility>

#include "archive/write/expiry.h"
#include "base/time_span.h"
#include "env/posix/resources.h"
#include "git/command.h"
#include "server/config/memory_plan.h"
#include "server/data/local_node.h"

namespace quorate::server {
namespace {

using std::chrono::milliseconds;

std::string SocketOf(const Config& config, env::Logger& logger) {
  if (!config.socket.empty()) {
    return config.socket == "none" ? "" : config.socket;
  }
  std::string path = config.data + "/admin.sock";
  if (path.size() < sizeof(sockaddr_un::sun_path)) {
    return path;
  }
  logger.Warn("no admin socket: its path would be too long. Name a shorter one with --socket",
              {{"path", path}});
  return "";
}

// Who loses the data directory must not lose the archive with it.
Status CheckArchiveIsElsewhere(const std::string& target, const std::string& data) {
  if (target.empty() || archive::IsBucket(target)) {
    return Ok();
  }
  std::error_code failed;
  const std::filesystem::path folder = std::filesystem::weakly_canonical(target, failed);
  const std::filesystem::path inside =
      folder.lexically_relative(std::filesystem::weakly_canonical(data, failed));
  return !inside.empty() && *inside.begin() != ".."
             ? Status(Error(Code::kInvalidArgument,
                            fmt::format("backup.target: {} lies in the data directory; an archive "
                                        "belongs on another disk",
                                        target)))
             : Ok();
}

service::ServiceOptions::Guests GuestsOf(const Config& config) {
  using enum service::ServiceOptions::Guests;
  if (!config.admin_token_file.empty()) {
    return kNone;
  }
  return config.insecure ? kAll : kOfThisMachine;
}

// A server that listens everywhere is reached where other nodes reach it.
std::string HostForOthers(const Config& config, const std::string& host) {
  const Result<HostPort> peer =
      ParseHostPort(config.advertise.empty() ? config.peer : config.advertise);
  return HostPort{.host = host}.IsWildcard() && peer ? peer->host : host;
}

}  // namespace

// Without certificates, every account of this machine could join through a port on loopback.
cluster::MakeLinks LinksOf(Config& config, const LinkEvents& events, const peer::TcpDeps& deps) {
  if (config.log_mode == "local") {
    return nullptr;
  }
  return [&config, events, deps](peer::Identity& self,
                                 peer::Handlers handlers) -> Result<std::unique_ptr<peer::Links>> {
    const HostPort address = QUORATE_TRY(ParseHostPort(config.peer));
    const std::string host = address.host == "localhost" ? "127.0.0.1" : address.host;
    peer::TcpOptions options{.listen = JoinHostPort(host, address.port),
                             .tls = std::nullopt,
                             .on_mistaken = events.on_mistaken,
                             .listens_only_with_others = !IsConfiguredForPeers(config)};
    if (!config.peer_ca.empty()) {
      options.tls = peer::TlsOptions{.files = {.ca = config.peer_ca,
                                               .cert = config.peer_cert,
                                               .key = config.peer_key,
                                               .events = events.certificate}};
    }
    std::unique_ptr<peer::TcpLinks> made =
        QUORATE_TRY(peer::TcpLinks::Start(std::move(options), deps, self, std::move(handlers)));
    if (address.port == 0) {
      self.peer_address = JoinHostPort(host, made->port());
      config.peer = self.peer_address;
    }
    return std::unique_ptr<peer::Links>(std::move(made));
  };
}

archive::ArchivePlace ArchivePlaceOf(const Config& config) {
  return {.target = config.backup_target,
          .key_file = config.backup_key_file,
          .bucket = {.endpoint = config.backup_s3_endpoint,
                     .region = config.backup_s3_region,
                     .credentials = config.backup_s3_credentials,
                     .addressing = config.backup_s3_addressing,
                     .ca_file = config.backup_s3_ca_file}};
}

Result<HostPort> AddressOf(const Config& config) {
  HostPort address = QUORATE_TRY(ParseHostPort(config.http));
  address.host = address.host == "localhost" ? "127.0.0.1" : address.host;
  return address;
}

Result<service::ServiceOptions> ServiceOptionsOf(const Config& config) {
  service::ServiceOptions options;
  options.webhook_hosts = SplitList(config.webhook_hosts);
  options.archive = ArchivePlaceOf(config);
  options.archive_keep = QUORATE_TRY(archive::ParseKeep(config.backup_keep));
  QUORATE_TRY(CheckArchiveIsElsewhere(options.archive.target, config.data));
  options.guests = GuestsOf(config);
  options.session_lifetime = QUORATE_TRY(ParseShortTimeSpan(config.session_lifetime));
  options.create_on_push = config.create_on_push;
  const MemoryPlan memory = PlanMemory(config, env::UsableMemoryBytes());
  options.processors = static_cast<std::size_t>(Threads(config));
  options.request_bytes_max = memory.requests;
  options.process_bytes_max = memory.budget;
  options.ref_cache_bytes_max = memory.advertisement_cache;
  options.views_max = static_cast<std::size_t>(config.views);
  options.pack_cache_bytes_max = static_cast<std::uint64_t>(config.pack_cache_bytes);
  options.pack_cache_answer_bytes_max = static_cast<std::uint64_t>(config.pack_cache_answer_bytes);
  options.pack_cache_age_max = milliseconds(config.pack_cache_age_ms);
  options.children_max = static_cast<std::size_t>(config.children);
  options.lfs_transfers_max = static_cast<std::size_t>(config.lfs_transfers);
  options.lfs_file_bytes_max = static_cast<std::uint64_t>(config.object_bytes);
  options.in_process_fetch_objects_max =
      static_cast<std::uint32_t>(config.in_process_fetch_objects);
  options.path_variable = git::SearchPath();
  return options;
}

Result<http::HttpOptions> HttpOptionsOf(const Config& config, env::Logger& logger) {
  const HostPort address = QUORATE_TRY(AddressOf(config));
  http::HttpOptions options;
  options.host = address.host;
  options.port = address.port;
  options.socket = SocketOf(config, logger);
  options.ssh_socket = config.ssh_socket;
  options.ssh_account = config.ssh_account;
  options.ssh_url = config.ssh_url;
  options.proxy_header = config.proxy_header;
  options.proxies = QUORATE_TRY(ProxiesOf(config));
  options.forwarding_proxies = QUORATE_TRY(ForwardingProxiesOf(config));
  options.proxy_protocol_from = QUORATE_TRY(ProxyProtocolSendersOf(config));
  options.certificate = config.tls_certificate;
  options.key = config.tls_key;
  options.threads = Threads(config);
  options.connections_max = static_cast<std::size_t>(config.connections);
  options.idle_timeout = milliseconds(config.idle_ms);
  options.header_timeout = milliseconds(config.header_ms);
  options.read_timeout = milliseconds(config.body_ms);
  options.write_timeout = milliseconds(config.body_ms);
  options.slow_client_grace = milliseconds(config.slow_client_ms);
  options.advertised = config.advertise_http;
  options.url = config.url.substr(0, config.url.find_last_not_of('/') + 1);
  options.public_host = HostForOthers(config, options.host);
  return options;
}

}  // namespace quorate::server
