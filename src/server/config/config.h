// Config: the settings of `quorate serve`, from a TOML file and from the command line.
//
// config.cc has a table with one row for each key. packaging/quorate.toml describes every key and
// its default, and a test compares the two. An unknown key is an error that names the nearest known
// one.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/network_range.h"
#include "base/result.h"
#include "git/object/fsck_levels.h"
#include "oidc/issuer.h"

namespace quorate::server {

inline constexpr std::int64_t kMemoryBudgetMin = 256 << 20;

struct Config {
  // [server]
  std::string data;
  std::string http = "127.0.0.1:7080";
  std::string url;  // At which people reach the server; empty: unknown.
  std::string peer = "127.0.0.1:7081";
  std::string join;            // HOST:PORT[,...]
  bool peer_given = false;     // Not a key: the file or the command line set `peer`.
  std::string advertise;       // HOST:PORT; empty: `peer`.
  std::string advertise_http;  // HOST:PORT; empty: `http`.
  std::string zone;
  bool read_replica = false;
  // Files for TLS between nodes; all or none.
  std::string peer_ca;
  std::string peer_cert;
  std::string peer_key;
  bool insecure = false;
  std::string socket;  // Path; "none": there is none; empty: one in the data directory.
  // Only on the command line, not in the file: it loses data and is meant for a single start.
  bool accept_damaged_wal = false;
  std::int64_t threads = 0;  // 0: one for each processor.

  // [cluster]
  std::vector<std::string> leader_zones;
  std::vector<std::string> hold;
  std::int64_t election_timeout_ms = 1'000;
  std::int64_t replace_after_ms = 600'000;
  std::int64_t copy_bytes_per_second = 256 << 20;
  std::string stale_reads;  // A time span; empty: none.

  // [scrub]
  std::int64_t scrub_interval_ms = 604'800'000;
  std::int64_t scrub_bytes_per_second = 16 << 20;

  // [tls]: files; both or none.
  std::string tls_certificate;
  std::string tls_key;

  // [auth]
  std::string proxies;  // ADDRESS[/BITS][,...]
  std::string session_lifetime = "14d";
  std::string proxy_header;
  std::string proxy_from;           // ADDRESS[/BITS][,...]
  std::string proxy_protocol_from;  // The same.
  std::string admin_user = "admin";
  std::string admin_token_file;

  // [ssh]
  std::string ssh_socket;
  std::string ssh_account = "git";
  std::string ssh_url;

  // [gitlab]
  std::string gitlab_listen;
  std::string gitlab_advertise;
  std::string gitlab_socket;
  std::string gitlab_token_file;
  std::vector<std::string> gitlab_storages = {"default"};
  std::string gitlab_url;
  std::string gitlab_secret_file;
  std::string gitlab_signing_key_file;
  std::string gitlab_committer_name;
  std::string gitlab_committer_email;
  bool gitlab_custom_hooks = false;

  // [webhooks]
  std::string webhook_hosts;  // HOST[,...]
  std::string webhook_proxy;
  std::string webhook_no_proxy;  // HOST[,...]
  std::string backup_target;     // A folder or a bucket. Empty: no archive is written.
  std::string backup_key_file;
  std::string backup_s3_endpoint;
  std::string backup_s3_region;
  std::string backup_s3_credentials;
  std::string backup_s3_addressing;
  std::string backup_s3_ca_file;
  std::string backup_keep;  // A time span; empty: nothing expires.
  std::int64_t backup_rehearsal_interval_ms = 30 * 86'400'000LL;
  std::int64_t backup_trial_bytes_per_second = 16 << 20;
  std::string backup_scratch;  // Empty: in the data directory.

  // [lfs]
  std::string lfs_target;  // A folder or a bucket. Empty: LFS files stay on the disks.
  std::string lfs_key_file;
  std::string lfs_s3_endpoint;
  std::string lfs_s3_region;
  std::string lfs_s3_credentials;
  std::string lfs_s3_addressing;
  std::string lfs_s3_ca_file;
  std::int64_t lfs_cache_bytes = 8LL << 30;
  std::string lfs_grace = "14d";
  std::string lfs_check_interval = "90d";  // Empty: never.
  std::string lfs_link_lifetime;           // Empty: no links.

  // [sign_in]
  std::string sign_in_issuer;
  std::string sign_in_name;
  std::string sign_in_client_id;
  std::string sign_in_client_secret_file;
  std::string sign_in_ca_file;
  std::string sign_in_scopes = "openid profile email";
  std::string sign_in_user_claim = "preferred_username";
  std::string sign_in_groups_claim = "groups";
  std::string sign_in_session_lifetime = "12h";
  std::multimap<std::string, std::string> sign_in_groups;
  std::vector<std::string> sign_in_allow_groups;
  bool sign_in_allow_everyone = false;
  std::vector<std::string> sign_in_adopt_users;

  // [[oidc]]
  std::vector<oidc::IssuerOptions> issuers;

  // [log]
  std::string log_mode = "raft";

  // [repositories]
  bool create_on_push = false;
  bool create_on_push_given = false;  // Not a key: the file or the command line set create_on_push.

  // [git]
  std::vector<git::FsckChange> fsck;
  std::int64_t prune_days = 10;

  // [limits]
  std::int64_t inline_pack_bytes = 128 << 10;
  std::int64_t unpack_objects = 100;
  std::int64_t pack_bytes = 256LL << 30;
  std::int64_t object_bytes = 64LL << 30;
  std::int64_t free_disk_bytes = 64 << 20;
  std::int64_t free_disk_files = 10'000;
  std::int64_t connections = 4096;
  std::int64_t children = 16;
  std::int64_t memory_bytes = 0;
  std::int64_t lfs_transfers = 128;
  std::int64_t in_process_fetch_objects = 4'000'000'000;
  std::int64_t open_partitions = 1024;

  // [timeouts], milliseconds
  std::int64_t header_ms = 20'000;
  std::int64_t idle_ms = 120'000;
  std::int64_t body_ms = 600'000;
  std::int64_t slow_client_ms = 60'000;
  std::int64_t announce_stop_ms = 5'000;
  std::int64_t drain_ms = 30'000;
  std::int64_t hooks_ms = 10'000;  // For all scripts of a push.

  // [cache]
  std::int64_t advertisement_bytes = 128 << 20;
  std::int64_t object_cache_bytes = 192 << 20;
  std::int64_t views = 256;
  std::int64_t pack_cache_bytes = 2LL << 30;
  std::int64_t pack_cache_answer_bytes = 1LL << 30;
  std::int64_t pack_cache_age_ms = 300'000;

  // [observability]
  std::string log_level = "info";
  std::string log_format = "text";
  bool partition_metrics = true;

  // [unsafe]
  std::string fault_points;
  std::string paused_tasks;
  std::int64_t cluster_version = 0;  // 0: the newest.
};

// Sets the members of `config` that `toml` has keys for. `origin` names the source in errors.
//   kInvalidArgument  not TOML, an unknown key, a wrong type, or a value out of range; the message
//                     has the place
Status ReadConfig(std::string_view toml, std::string_view origin, Config& config);
// Works like ReadConfig() on a file, and fails with kNotFound if that cannot be read.
Status ReadConfigFile(const std::string& path, Config& config);

// Checks the configuration as a whole: it has a data directory, addresses can be parsed, and modes
// are known. Without TLS, the server may listen beyond this machine only if `insecure` is set.
Status CheckConfig(const Config& config);

// Whether the operator expects other nodes. Otherwise the node opens its peer port only if its data lists some.
bool IsConfiguredForPeers(const Config& config);

// The proxies whose header names the user. kInvalidArgument: an address is not valid, or one of the two settings is
// missing.
Result<std::vector<NetworkRange>> ProxiesOf(const Config& config);
// These, and the others whose X-Forwarded-For counts.
Result<std::vector<NetworkRange>> ForwardingProxiesOf(const Config& config);

// Those that may send the header of the PROXY protocol.
Result<std::vector<NetworkRange>> ProxyProtocolSendersOf(const Config& config);

// The parts of a list with commas. Blanks around them do not count.
std::vector<std::string> SplitList(const std::string& list);

// Returns all current keys, such as "server.http", in the order of the default file.
std::vector<std::string> ConfigKeys();

}  // namespace quorate::server
