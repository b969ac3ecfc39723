#include "server/serve/serve_command_line.h"

#include <fmt/format.h>

#include <string>

#include "base/host_port.h"
#include "server/config/config.h"
#include "server/serve/serve.h"

namespace quorate::server {
namespace {

struct ServeArguments {
  std::string config_file;
  Config overrides;  // Of the options that are given.
};

// Starts with the defaults, then applies the configuration file, then the command line.
Result<Config> EffectiveConfig(const CLI::App& serve, const ServeArguments& arguments) {
  Config config;
  if (!arguments.config_file.empty()) {
    QUORATE_TRY(ReadConfigFile(arguments.config_file, config));
  }
  const auto take = [&](const char* option, auto Config::*field) {
    if (serve.count(option) > 0) {
      config.*field = arguments.overrides.*field;
    }
  };
  take("--data", &Config::data);
  take("--http", &Config::http);
  take("--peer", &Config::peer);
  config.peer_given |= serve.count("--peer") > 0;
  take("--advertise", &Config::advertise);
  take("--advertise-http", &Config::advertise_http);
  take("--zone", &Config::zone);
  take("--read-replica", &Config::read_replica);
  take("--join", &Config::join);
  take("--peer-ca", &Config::peer_ca);
  take("--peer-cert", &Config::peer_cert);
  take("--peer-key", &Config::peer_key);
  take("--tls-cert", &Config::tls_certificate);
  take("--tls-key", &Config::tls_key);
  take("--admin-token-file", &Config::admin_token_file);
  take("--admin-user", &Config::admin_user);
  take("--socket", &Config::socket);
  take("--insecure", &Config::insecure);
  config.accept_damaged_wal = arguments.overrides.accept_damaged_wal;
  take("--log-mode", &Config::log_mode);
  take("--create-on-push", &Config::create_on_push);
  config.create_on_push_given |= serve.count("--create-on-push") > 0;
  QUORATE_TRY(CheckConfig(config));
  if (!config.create_on_push_given) {
    // Such a server is never open to other machines, so they need a grant to create repositories.
    const bool needs_grant =
        (!config.tls_certificate.empty() && !config.insecure) || !config.admin_token_file.empty();
    config.create_on_push = needs_grant || ParseHostPort(config.http).value().IsLoopback();
  }
  return config;
}

void AddCertificates(CLI::App& serve, Config& overrides) {
  serve.add_option(
      "--peer-ca", overrides.peer_ca,
      "PEM file: the authority that signs the certificates of all nodes. With this and the next "
      "two files, nodes authenticate each other; `quorate cluster certificates` makes the files.");
  serve.add_option("--peer-cert", overrides.peer_cert, "PEM file: this node's certificate.");
  serve.add_option("--peer-key", overrides.peer_key, "PEM file: its key, not encrypted.");
}

}  // namespace

void AddServe(cli::CommandLine& line) {
  auto& arguments = line.NewArguments<ServeArguments>();
  Config& overrides = arguments.overrides;
  CLI::App* serve = line.app().add_subcommand("serve", "Run one node in the foreground.");
  serve->add_option("--data", overrides.data, "Data directory. Created if it does not exist.");
  serve
      ->add_option("--http", overrides.http,
                   "Listen address for Git and the API (default 127.0.0.1:7080; port 0 picks one).")
      ->check(cli::AcceptedBy(ParseHostPort));
  serve
      ->add_option("--peer", overrides.peer,
                   "Listen address for other nodes (default 127.0.0.1:7081). A single node opens "
                   "this port only with --peer, --join, --advertise or certificates.")
      ->check(cli::AcceptedBy(ParseHostPort));
  serve->add_option("--join", overrides.join,
                    "Peer addresses, separated by commas; all nodes may have the same list. A new "
                    "or unused data directory joins their cluster, or waits for `cluster init`.");
  serve
      ->add_option("--advertise", overrides.advertise,
                   "The address that other nodes connect to, if it differs from --peer.")
      ->check(cli::AcceptedBy(ParseHostPort));
  serve
      ->add_option("--advertise-http", overrides.advertise_http,
                   "The address to which other nodes forward requests, if it differs from --http.")
      ->check(cli::AcceptedBy(ParseHostPort));
  serve->add_option("--tls-cert", overrides.tls_certificate,
                    "PEM file: the certificate for HTTPS, with its intermediate ones.");
  serve->add_option("--tls-key", overrides.tls_key, "PEM file: its key, not encrypted.");
  serve->add_option(
      "--admin-token-file", overrides.admin_token_file,
      "File with the token of the first administrator, who is created if there are no "
      "users. Also allows plain HTTP beyond this machine, behind a proxy.");
  serve->add_option("--admin-user", overrides.admin_user,
                    "The name of that administrator (default: admin).");
  serve->add_option("--socket", overrides.socket,
                    "Unix socket with full access for root and this account (default: admin.sock "
                    "in the data directory), or none.");
  AddCertificates(*serve, overrides);
  serve->add_option("--zone", overrides.zone,
                    "The failure domain of this node, such as a building. The replicas of a "
                    "repository are in different zones if there are enough.");
  serve->add_flag("--read-replica", overrides.read_replica,
                  "Join as a node that serves clients from its own copies, and never votes or "
                  "leads. cluster.hold chooses the repositories.");
  serve->add_option("--config", arguments.config_file, "TOML configuration file.");
  serve->add_option("--log-mode", overrides.log_mode, "raft (default) or local.")
      ->check(CLI::IsMember({"raft", "local"}));
  serve->add_option(
      "--create-on-push", overrides.create_on_push,
      "true or false: a first push creates its repository (default: on loopback, with TLS, and "
      "with --admin-token-file).");
  serve->add_flag("--insecure", overrides.insecure,
                  "Listen beyond this machine without TLS for clients, and without certificates "
                  "for other nodes. Until there is a user, every client may do everything.");
  serve->add_flag("--accept-damaged-wal", overrides.accept_damaged_wal,
                  "Open a data directory whose write-ahead log is damaged. Writes after the damage "
                  "are lost, acknowledged or not.");
  serve->callback([&line, &arguments, serve] {
    const auto check = [serve]() -> Status {
      if (serve->count("--data") == 0 && serve->count("--config") == 0) {
        return Error(Code::kInvalidArgument, "no data directory: give --data DIR");
      }
      return Ok();
    };
    const auto action = [&arguments, serve]() -> Status {
      return Serve(QUORATE_TRY(EffectiveConfig(*serve, arguments)));
    };
    line.Choose(action, check);
  });
}

}  // namespace quorate::server
