#include "server/config/config.h"

#include <absl/strings/str_split.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <toml++/toml.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <limits>
#include <system_error>
#include <variant>

#include "access/names.h"
#include "archive/write/expiry.h"
#include "base/edit_distance.h"
#include "base/time_span.h"
#include "http_client/url.h"
#include "server/config/config_error.h"
#include "server/config/gitlab_options.h"
#include "server/config/lfs_options.h"
#include "server/config/oidc_config.h"
#include "server/config/sign_in_options.h"

namespace quorate::server {
namespace {

using TextField = std::string Config::*;
using TextList = std::vector<std::string> Config::*;
using TextMap = std::multimap<std::string, std::string> Config::*;
using Number = std::int64_t Config::*;
using Switch = bool Config::*;
using Levels = std::vector<git::FsckChange> Config::*;

struct Key {
  std::string_view name;
  std::variant<TextField, TextList, TextMap, Number, Switch, Levels> field;
  std::int64_t min = 0;  // For a number.
  std::int64_t max = std::numeric_limits<std::int64_t>::max();
};

constexpr std::int64_t kGibibyte = 1LL << 30;
constexpr std::int64_t kDayMs = 86'400'000;
// Their values are a string with commas, or a list.
constexpr auto kListKeys = std::to_array<std::string_view>(
    {"server.join", "server.proxies", "server.proxy_protocol_from", "auth.proxy_from",
     "webhooks.allow", "webhooks.no_proxy", "unsafe.paused_tasks"});

const std::vector<Key>& Keys() {
  static const std::vector<Key> keys = {
      {"server.data", &Config::data},
      {"server.http", &Config::http},
      {"server.url", &Config::url},
      {"server.proxies", &Config::proxies},
      {"server.proxy_protocol_from", &Config::proxy_protocol_from},
      {"server.peer", &Config::peer},
      {"server.join", &Config::join},
      {"server.advertise", &Config::advertise},
      {"server.advertise_http", &Config::advertise_http},
      {"server.zone", &Config::zone},
      {"server.read_replica", &Config::read_replica},
      {"server.peer_ca", &Config::peer_ca},
      {"server.peer_cert", &Config::peer_cert},
      {"server.peer_key", &Config::peer_key},
      {"server.socket", &Config::socket},
      {"server.insecure", &Config::insecure},
      {"server.threads", &Config::threads, 0, 1024},
      {"tls.certificate", &Config::tls_certificate},
      {"tls.key", &Config::tls_key},
      {"auth.admin_token_file", &Config::admin_token_file},
      {"auth.admin_user", &Config::admin_user},
      {"auth.proxy_header", &Config::proxy_header},
      {"auth.proxy_from", &Config::proxy_from},
      {"auth.session_lifetime", &Config::session_lifetime},
      {"sign_in.issuer", &Config::sign_in_issuer},
      {"sign_in.name", &Config::sign_in_name},
      {"sign_in.client_id", &Config::sign_in_client_id},
      {"sign_in.client_secret_file", &Config::sign_in_client_secret_file},
      {"sign_in.ca_file", &Config::sign_in_ca_file},
      {"sign_in.scopes", &Config::sign_in_scopes},
      {"sign_in.user_claim", &Config::sign_in_user_claim},
      {"sign_in.groups_claim", &Config::sign_in_groups_claim},
      {"sign_in.session_lifetime", &Config::sign_in_session_lifetime},
      {"sign_in.groups", &Config::sign_in_groups},
      {"sign_in.allow_groups", &Config::sign_in_allow_groups},
      {"sign_in.allow_everyone", &Config::sign_in_allow_everyone},
      {"sign_in.adopt_users", &Config::sign_in_adopt_users},
      {"ssh.socket", &Config::ssh_socket},
      {"ssh.account", &Config::ssh_account},
      {"ssh.url", &Config::ssh_url},
      {"gitlab.listen", &Config::gitlab_listen},
      {"gitlab.advertise", &Config::gitlab_advertise},
      {"gitlab.socket", &Config::gitlab_socket},
      {"gitlab.token_file", &Config::gitlab_token_file},
      {"gitlab.storages", &Config::gitlab_storages},
      {"gitlab.url", &Config::gitlab_url},
      {"gitlab.secret_file", &Config::gitlab_secret_file},
      {"gitlab.signing_key_file", &Config::gitlab_signing_key_file},
      {"gitlab.committer_name", &Config::gitlab_committer_name},
      {"gitlab.committer_email", &Config::gitlab_committer_email},
      {"gitlab.custom_hooks", &Config::gitlab_custom_hooks},
      {"webhooks.allow", &Config::webhook_hosts},
      {"webhooks.proxy", &Config::webhook_proxy},
      {"webhooks.no_proxy", &Config::webhook_no_proxy},
      {"backup.target", &Config::backup_target},
      {"backup.key_file", &Config::backup_key_file},
      {"backup.s3_endpoint", &Config::backup_s3_endpoint},
      {"backup.s3_region", &Config::backup_s3_region},
      {"backup.s3_credentials", &Config::backup_s3_credentials},
      {"backup.s3_addressing", &Config::backup_s3_addressing},
      {"backup.s3_ca_file", &Config::backup_s3_ca_file},
      {"backup.keep", &Config::backup_keep},
      {"backup.rehearsal_interval_ms", &Config::backup_rehearsal_interval_ms, 0,
       365 * 86'400'000LL},
      {"backup.trial_bytes_per_second", &Config::backup_trial_bytes_per_second, 1 << 20, 1 << 30},
      {"backup.scratch", &Config::backup_scratch},
      {"lfs.target", &Config::lfs_target},
      {"lfs.key_file", &Config::lfs_key_file},
      {"lfs.s3_endpoint", &Config::lfs_s3_endpoint},
      {"lfs.s3_region", &Config::lfs_s3_region},
      {"lfs.s3_credentials", &Config::lfs_s3_credentials},
      {"lfs.s3_addressing", &Config::lfs_s3_addressing},
      {"lfs.s3_ca_file", &Config::lfs_s3_ca_file},
      {"lfs.cache_bytes", &Config::lfs_cache_bytes, 0, 1LL << 50},
      {"lfs.grace", &Config::lfs_grace},
      {"lfs.check_interval", &Config::lfs_check_interval},
      {"lfs.link_lifetime", &Config::lfs_link_lifetime},
      {"cluster.leader_zones", &Config::leader_zones},
      {"cluster.hold", &Config::hold},
      {"cluster.election_timeout_ms", &Config::election_timeout_ms, 1'000, 30'000},
      {"cluster.replace_after_ms", &Config::replace_after_ms, 5'000, 365 * 86'400'000LL},
      {"cluster.copy_bytes_per_second", &Config::copy_bytes_per_second, 0, 1LL << 40},
      {"cluster.stale_reads", &Config::stale_reads},
      {"scrub.interval_ms", &Config::scrub_interval_ms, 0, 365 * 86'400'000LL},
      {"scrub.bytes_per_second", &Config::scrub_bytes_per_second, 1 << 20, 1 << 30},
      {"log.mode", &Config::log_mode},
      {"repositories.create_on_push", &Config::create_on_push},
      {"git.fsck", &Config::fsck},
      {"git.prune_days", &Config::prune_days, 0, 36'500},
      // An inline pack travels in a log entry, which must stay small.
      {"limits.inline_pack_bytes", &Config::inline_pack_bytes, 0, 8 << 20},
      {"limits.unpack_objects", &Config::unpack_objects, 0, 10'000},
      {"limits.pack_bytes", &Config::pack_bytes, 1024, 1024 * kGibibyte},
      {"limits.object_bytes", &Config::object_bytes, 1024, 1024 * kGibibyte},
      {"limits.free_disk_bytes", &Config::free_disk_bytes, 0, 1024 * kGibibyte},
      {"limits.free_disk_files", &Config::free_disk_files, 0, 1'000'000'000},
      {"limits.connections", &Config::connections, 1, 100'000},
      {"limits.children", &Config::children, 1, 4096},
      {"limits.memory_bytes", &Config::memory_bytes, 0, 1LL << 50},
      {"limits.lfs_transfers", &Config::lfs_transfers, 1, 4096},
      {"limits.in_process_fetch_objects", &Config::in_process_fetch_objects, 0, 4'000'000'000},
      {"limits.open_partitions", &Config::open_partitions, 1, 1'000'000},
      {"timeouts.header_ms", &Config::header_ms, 1, kDayMs},
      {"timeouts.idle_ms", &Config::idle_ms, 1, kDayMs},
      {"timeouts.body_ms", &Config::body_ms, 1, kDayMs},
      {"timeouts.slow_client_ms", &Config::slow_client_ms, 1, kDayMs},
      {"timeouts.announce_stop_ms", &Config::announce_stop_ms, 0, kDayMs},
      {"timeouts.drain_ms", &Config::drain_ms, 0, kDayMs},
      {"timeouts.hooks_ms", &Config::hooks_ms, 1, kDayMs},
      {"cache.advertisement_bytes", &Config::advertisement_bytes, 0, 64 * kGibibyte},
      {"cache.object_bytes", &Config::object_cache_bytes, 0, 1LL << 40},
      {"cache.views", &Config::views, 1, 1'000'000},
      {"cache.pack_bytes", &Config::pack_cache_bytes, 0, 1LL << 40},
      {"cache.pack_answer_bytes", &Config::pack_cache_answer_bytes, 1, 1LL << 40},
      {"cache.pack_age_ms", &Config::pack_cache_age_ms, 1, kDayMs},
      {"observability.log_level", &Config::log_level},
      {"observability.log_format", &Config::log_format},
      {"observability.partition_metrics", &Config::partition_metrics},
      {"unsafe.fault_points", &Config::fault_points},
      {"unsafe.paused_tasks", &Config::paused_tasks},
      {"unsafe.cluster_version", &Config::cluster_version, 0, 1000},
  };
  return keys;
}

// If `name` has no table, compares it with the last parts of the known keys.
std::string_view NearestKey(std::string_view name) {
  const bool is_whole = name.contains('.');
  return std::ranges::min_element(Keys(), {},
                                  [&](const Key& key) {
                                    const std::size_t from = is_whole ? 0 : key.name.find('.') + 1;
                                    return EditDistance(name, key.name.substr(from));
                                  })
      ->name;
}

Result<std::string> ReadWholeFile(const std::string& path) {
  std::error_code unknown;  // Opening the file reports it.
  if (std::filesystem::is_directory(path, unknown)) {
    return Error(Code::kInvalidArgument,
                 fmt::format("{} is a directory; --config needs a TOML file", path));
  }
  std::ifstream file(path, std::ios::binary);
  if (!file) {
    return Error(Code::kNotFound, fmt::format("cannot read the configuration file {}: {}", path,
                                              std::generic_category().message(errno)));
  }
  return std::string(std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>());
}

class Loader {
 public:
  Loader(std::string_view origin, Config& config) : origin_(origin), config_(config) {}

  Status LoadTable(const toml::table& table, const std::string& prefix) {
    for (const auto& [name, node] : table) {
      const std::string path = prefix + std::string(name.str());
      if (path == "oidc") {
        config_.issuers = QUORATE_TRY(ReadIssuers(node, origin_));
        continue;
      }
      const bool is_key = std::ranges::contains(Keys(), path, &Key::name);
      if (const toml::table* inner = node.as_table(); inner != nullptr && !is_key) {
        QUORATE_TRY(LoadTable(*inner, path + "."));
      } else {
        QUORATE_TRY(LoadKey(path, node));
      }
    }
    return Ok();
  }

 private:
  Error Complain(const toml::node& node, std::string_view what) const {
    return ErrorAt(node, origin_, what);
  }

  Status LoadKey(const std::string& path, const toml::node& node) {
    const auto key = std::ranges::find(Keys(), path, &Key::name);
    if (key == Keys().end()) {
      return Complain(node, fmt::format("unknown key '{}'; the nearest known one is '{}'", path,
                                        NearestKey(path)));
    }
    if (path == "repositories.create_on_push") {
      config_.create_on_push_given = true;
    }
    if (path == "server.peer") {
      config_.peer_given = true;
    }
    if (node.is_array() && std::ranges::count(kListKeys, path) > 0) {
      return LoadList(path, node, config_.*std::get<TextField>(key->field));
    }
    if (const TextField* text = std::get_if<TextField>(&key->field)) {
      return Assign(path, node, "a string", node.value_exact<std::string>(), config_.*(*text));
    }
    if (const TextList* list = std::get_if<TextList>(&key->field)) {
      return LoadTexts(path, node, config_.*(*list));
    }
    if (const TextMap* map = std::get_if<TextMap>(&key->field)) {
      return LoadMap(path, node, config_.*(*map));
    }
    if (const Switch* flag = std::get_if<Switch>(&key->field)) {
      return Assign(path, node, "true or false", node.value_exact<bool>(), config_.*(*flag));
    }
    if (const Levels* levels = std::get_if<Levels>(&key->field)) {
      return LoadLevels(path, node, config_.*(*levels));
    }
    std::int64_t& number = config_.*std::get<Number>(key->field);
    QUORATE_TRY(Assign(path, node, "a whole number", node.value_exact<std::int64_t>(), number));
    if (number < key->min || number > key->max) {
      return Complain(node, fmt::format("{} is {}; it must be from {} to {}", path, number,
                                        key->min, key->max));
    }
    return Ok();
  }

  Status LoadTexts(const std::string& path, const toml::node& node,
                   std::vector<std::string>& texts) const {
    if (!node.is_array()) {
      return Complain(node, fmt::format("{} must be a list of strings", path));
    }
    texts.clear();
    for (const toml::node& item : *node.as_array()) {
      QUORATE_TRY(Assign(path, item, "a list of strings", item.value_exact<std::string>(),
                         texts.emplace_back()));
    }
    return Ok();
  }

  // { <name> = "<text>", <name> = ["<text>", ...], ... }
  Status LoadMap(const std::string& path, const toml::node& node,
                 std::multimap<std::string, std::string>& map) const {
    const toml::table* const table = node.as_table();
    if (table == nullptr) {
      return Complain(node, fmt::format("{} must be a table", path));
    }
    for (const auto& [name, value] : *table) {
      std::vector<std::string> texts = {value.value_or(std::string())};
      if (!value.is_string()) {
        QUORATE_TRY(LoadTexts(fmt::format("{}.{}", path, name.str()), value, texts));
      }
      for (std::string& text : texts) {
        map.emplace(name.str(), std::move(text));
      }
    }
    return Ok();
  }

  Status LoadList(const std::string& path, const toml::node& node, std::string& list) const {
    list.clear();
    for (const toml::node& item : *node.as_array()) {
      std::string text;
      QUORATE_TRY(Assign(path, item, "a list of strings", item.value_exact<std::string>(), text));
      list += (list.empty() ? "" : ",") + text;
    }
    return Ok();
  }

  // { <id> = "<level>", ... }
  Status LoadLevels(const std::string& path, const toml::node& node,
                    std::vector<git::FsckChange>& levels) const {
    const toml::table* const table = node.as_table();
    if (table == nullptr) {
      return Complain(
          node, fmt::format("{} must be a table, such as {{ missingEmail = \"warn\" }}", path));
    }
    for (const auto& [id, level] : *table) {
      git::FsckChange change{std::string(id.str()), level.value_or(std::string())};
      if (const Status known = git::FsckLevels().Apply(change); !known) {
        return Complain(level, fmt::format("{}: {}", path, known.error().message()));
      }
      levels.push_back(std::move(change));
    }
    return Ok();
  }

  template <class T>
  Status Assign(const std::string& path, const toml::node& node, std::string_view wanted,
                std::optional<T> value, T& field) const {
    if (!value) {
      return Complain(node, fmt::format("{} must be {}", path, wanted));
    }
    field = std::move(*value);
    return Ok();
  }

  std::string_view origin_;
  Config& config_;
};

Status CheckOneOf(std::string_view key, std::string_view value,
                  std::initializer_list<std::string_view> known) {
  if (std::ranges::contains(known, value)) {
    return Ok();
  }
  return Error(Code::kInvalidArgument, fmt::format("{} is '{}'; it must be one of: {}", key, value,
                                                   fmt::join(known, ", ")));
}

Result<std::vector<NetworkRange>> AddRanges(std::vector<NetworkRange> ranges,
                                            const std::string& list, std::string_view key) {
  for (const std::string& address : SplitList(list)) {
    Result<NetworkRange> range = NetworkRange::Parse(address);
    if (!range) {
      return std::move(range).error().Wrap(key);
    }
    ranges.push_back(*range);
  }
  return ranges;
}

}  // namespace

Status ReadConfigFile(const std::string& path, Config& config) {
  return ReadConfig(QUORATE_TRY(ReadWholeFile(path)), path, config);
}

Status ReadConfig(std::string_view toml, std::string_view origin, Config& config) {
  toml::table table;
  try {
    table = toml::parse(toml, origin);
  } catch (const toml::parse_error& error) {
    return Error(Code::kInvalidArgument,
                 fmt::format("{}:{}: {}", origin, error.source().begin.line, error.description()));
  }
  return Loader(origin, config).LoadTable(table, "");
}

namespace {

Status CheckAdvertised(std::string_view key, const std::string& value) {
  const Result<HostPort> address = ParseHostPort(value);
  if (value.empty() ||
      (address && !address->IsWildcard() && address->port != 0 && !value.contains('/'))) {
    return Ok();
  }
  return Error(Code::kInvalidArgument,
               fmt::format("{} is '{}'; it must be a HOST:PORT that other nodes can connect to",
                           key, value));
}

Status CheckSshUrl(const std::string& url) {
  // The user, host and port are written as for HTTP.
  if (url.empty() ||
      (url.starts_with("ssh://") && http_client::EndpointOf("http" + url.substr(3)))) {
    return Ok();
  }
  return Error(
      Code::kInvalidArgument,
      fmt::format("ssh.url is '{}'; it must be a URL such as ssh://git@git.example.org:2222", url));
}

Status CheckPeer(const Config& config) {
  const HostPort peer = QUORATE_TRY(ParseHostPort(config.peer));
  for (const std::string& address : SplitList(config.join)) {
    QUORATE_TRY(ParseHostPort(address));
  }
  if (!config.advertise.empty()) {
    QUORATE_TRY(ParseHostPort(config.advertise));
  }
  QUORATE_TRY(CheckAdvertised("server.advertise_http", config.advertise_http));
  QUORATE_TRY(CheckAdvertised("gitlab.advertise", config.gitlab_advertise));
  if (!config.gitlab_advertise.empty() && config.gitlab_listen.empty()) {
    return Error(Code::kInvalidArgument, "gitlab.advertise needs gitlab.listen");
  }
  const bool none = config.peer_ca.empty() && config.peer_cert.empty() && config.peer_key.empty();
  const bool all = !config.peer_ca.empty() && !config.peer_cert.empty() && !config.peer_key.empty();
  if (!none && !all) {
    return Error(Code::kInvalidArgument,
                 "certificates between nodes need all of --peer-ca, --peer-cert and --peer-key, or "
                 "none (server.peer_ca ... in the configuration)");
  }
  if (none && !peer.IsLoopback() && !config.insecure) {
    return Error(
        Code::kInvalidArgument,
        fmt::format("refusing to listen for other nodes on {} without certificates: anyone who "
                    "reaches it could pose as a node; give --peer-ca, --peer-cert and --peer-key "
                    "(`quorate cluster certificates` makes the files), or --insecure",
                    config.peer));
  }
  if (config.log_mode == "local" && !config.join.empty()) {
    return Error(Code::kInvalidArgument, "log.mode = \"local\" is only for a single node");
  }
  return Ok();
}

Status CheckPlacement(const Config& config) {
  constexpr std::size_t kZoneBytesMax = 64;
  if (config.zone.size() > kZoneBytesMax) {
    return Error(Code::kInvalidArgument,
                 fmt::format("the name of a zone may have at most {} bytes", kZoneBytesMax));
  }
  constexpr std::size_t kHeldScopesMax = 1000;
  if (config.hold.size() > kHeldScopesMax) {
    return Error(Code::kInvalidArgument,
                 fmt::format("cluster.hold may have at most {} entries", kHeldScopesMax));
  }
  for (const std::string& scope : config.hold) {
    if (const Result<std::string> parsed = access::ParseScope(scope); !parsed || *parsed != scope) {
      return Error(
          Code::kInvalidArgument,
          fmt::format(
              "cluster.hold: '{}' is neither a prefix such as team/ nor a name such as team/tool",
              scope));
    }
  }
  return Ok();
}

}  // namespace

Status CheckConfig(const Config& config) {
  if (config.data.empty()) {
    return Error(Code::kInvalidArgument,
                 "no data directory: give --data DIR, or server.data in the configuration");
  }
  QUORATE_TRY(CheckOneOf("log.mode", config.log_mode, {"raft", "local"}));
  QUORATE_TRY(CheckOneOf("observability.log_level", config.log_level,
                         {"debug", "info", "warning", "warn", "error"}));
  QUORATE_TRY(CheckOneOf("observability.log_format", config.log_format, {"text", "json"}));
  QUORATE_TRY(CheckPlacement(config));
  QUORATE_TRY(LfsOptionsOf(config));
  if (Result<std::chrono::seconds> keep = archive::ParseKeep(config.backup_keep); !keep) {
    return std::move(keep).error().Wrap("backup.keep");
  }
  if (auto age = ParseShortTimeSpan(config.stale_reads); !age && !config.stale_reads.empty()) {
    return std::move(age).error().Wrap("cluster.stale_reads");
  }
  if (!config.url.empty() && !http_client::EndpointOf(config.url)) {
    return Error(Code::kInvalidArgument,
                 fmt::format("server.url is '{}'; it must be a URL such as https://git.example.org",
                             config.url));
  }
  if (!config.webhook_proxy.empty() && !http_client::EndpointOf(config.webhook_proxy)) {
    return Error(Code::kInvalidArgument,
                 "webhooks.proxy must be a URL such as http://proxy.example.org:3128");
  }
  const HostPort http = QUORATE_TRY(ParseHostPort(config.http));
  QUORATE_TRY(CheckPeer(config));
  QUORATE_TRY(CheckSshUrl(config.ssh_url));
  QUORATE_TRY(ForwardingProxiesOf(config));
  QUORATE_TRY(ProxyProtocolSendersOf(config));
  if (Result<std::string> name = access::ParseName(config.admin_user); !name) {
    return std::move(name).error().Wrap("auth.admin_user");
  }
  if (config.memory_bytes > 0 && config.memory_bytes < kMemoryBudgetMin) {
    return Error(Code::kInvalidArgument,
                 fmt::format("limits.memory_bytes must be 0, or at least {}", kMemoryBudgetMin));
  }
  QUORATE_TRY(CheckGitLabConfig(config));
  QUORATE_TRY(CheckSignInConfig(config));
  if (config.tls_certificate.empty() != config.tls_key.empty()) {
    return Error(Code::kInvalidArgument,
                 "TLS needs both --tls-cert and --tls-key (tls.certificate and tls.key in the "
                 "configuration)");
  }
  if (!http.IsLoopback() && !config.insecure && config.tls_certificate.empty() &&
      config.admin_token_file.empty()) {
    return Error(
        Code::kInvalidArgument,
        fmt::format("refusing to listen on {} without TLS: tokens and repositories could "
                    "be read in transit; give --tls-cert and --tls-key. Behind a proxy that "
                    "speaks HTTPS, listen on loopback or give --admin-token-file. On a "
                    "trusted network, give --insecure",
                    config.http));
  }
  return Ok();
}

bool IsConfiguredForPeers(const Config& config) {
  return config.peer_given || config.peer != Config().peer || !config.join.empty() ||
         !config.advertise.empty() || !config.peer_ca.empty();
}

Result<std::vector<NetworkRange>> ForwardingProxiesOf(const Config& config) {
  return AddRanges(QUORATE_TRY(ProxiesOf(config)), config.proxies, "server.proxies");
}

Result<std::vector<NetworkRange>> ProxyProtocolSendersOf(const Config& config) {
  return AddRanges({}, config.proxy_protocol_from, "server.proxy_protocol_from");
}

Result<std::vector<NetworkRange>> ProxiesOf(const Config& config) {
  std::vector<NetworkRange> proxies =
      QUORATE_TRY(AddRanges({}, config.proxy_from, "auth.proxy_from"));
  if (config.proxy_header.empty() != proxies.empty()) {
    return Error(
        Code::kInvalidArgument,
        "auth.proxy_header and auth.proxy_from need each other: anyone else could send the "
        "header, too");
  }
  return proxies;
}

std::vector<std::string> SplitList(const std::string& list) {
  return absl::StrSplit(list, absl::ByAnyChar(", \t\r\n"), absl::SkipEmpty());
}

std::vector<std::string> ConfigKeys() {
  std::vector<std::string> names;
  names.reserve(Keys().size());
  for (const Key& key : Keys()) {
    names.emplace_back(key.name);
  }
  return names;
}

}  // namespace quorate::server
