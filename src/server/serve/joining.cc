#include "server/serve/joining.h"

#include <fmt/format.h>

#include "archive/format/archive_files.h"
#include "base/bytes.h"
#include "base/host_port.h"
#include "git/command.h"
#include "http_client/local_addresses.h"
#include "peer/certificates.h"
#include "server/config/gitlab_options.h"
#include "server/config/join_addresses.h"
#include "server/data/restore_mark.h"
#include "server/data/unused_directory.h"
#include "server/serve/first_administrator.h"
#include "server/serve/listen_check.h"
#include "server/serve/part_options.h"

namespace quorate::server {

Status CheckBeforeJoining(const Config& config, env::FileSystem& files,
                          env::ChildLauncher& children) {
  QUORATE_TRY(CheckIsNotHalfRestored(config.data));
  if (const archive::ArchivePlace place = ArchivePlaceOf(config); !place.target.empty()) {
    QUORATE_TRY(archive::ArchiveFiles::Open(place, files));
  }
  // A node that joins or resumes may find users, and the operator may have removed the file by then.
  if (!config.admin_token_file.empty() && config.join.empty() &&
      !files.Exists(config.data + "/VERSION")) {
    QUORATE_TRY(ReadAdminToken(config, files));
  }
  QUORATE_TRY(CheckCanListen(QUORATE_TRY(AddressOf(config))));
  if (ServesGitLab(config)) {
    const gitlab::GitLabOptions gitlab =
        QUORATE_TRY(GitLabOptionsOf(config, files, children, git::SearchPath()));
    QUORATE_TRY(gitlab.host.empty() ? Ok() : CheckCanListen({gitlab.host, gitlab.port}));
  }
  if (!config.tls_certificate.empty()) {
    peer::Certificates certificates(
        {.ca = "", .cert = config.tls_certificate, .key = config.tls_key}, files);
    QUORATE_TRY(certificates.Load());
  }
  return Ok();
}

Status CheckArchiveHasNoCluster(const Config& config, env::FileSystem& files) {
  const archive::ArchivePlace place = ArchivePlaceOf(config);
  if (place.target.empty()) {
    return Ok();
  }
  const archive::ArchiveFiles archived = QUORATE_TRY(archive::ArchiveFiles::Open(place, files));
  const Result<std::string> id = archived.ReadId();
  if (!id) {
    return Error(
        Code::kUnavailable,
        "no cluster was founded, because the archive cannot be checked: " + id.error().message());
  }
  return id->empty()
             ? Ok()
             : Status(Error(Code::kAlreadyExists,
                            fmt::format("no cluster was founded, because the archive {} has one. "
                                        "Bring it back with `quorate restore`, or give the new "
                                        "cluster another backup.target",
                                        archived.address())));
}

Status FindOwnAddress(Config& config) {
  const HostPort peer = QUORATE_TRY(ParseHostPort(config.peer));
  if (peer.IsWildcard() && config.advertise.empty() && !config.join.empty()) {
    const std::vector<std::string> own = QUORATE_TRY(http_client::OwnAddresses());
    config.advertise = FindOwnEntry(SplitList(config.join), peer.port, own).value_or("");
  }
  return Ok();
}

Result<std::optional<std::string>> GiveWay(const Config& config, std::string member,
                                           env::FileSystem& files, env::Logger& logger) {
  const std::string mark = config.data + "/second-cluster";
  if (files.Exists(mark)) {  // A restart is no decision.
    member = Printable(QUORATE_TRY(files.ReadFile(mark)));
  }
  // A node that has only waited keeps its store: a cluster may have taken it in, with an answer that was lost.
  const bool gives_way = !config.join.empty() && files.Exists(config.data + "/VERSION");
  if (!gives_way && member.empty() && !IsHalfEmptied(config.data)) {
    return std::optional<std::string>();
  }
  if (!member.empty()) {
    logger.Warn("another cluster expects one of its nodes here, so this node stops serving its own",
                {{"member", member}});
  }
  // `join` alone is no reason to drop an administrator: a Job may have founded a cluster of this one node.
  const std::string generated = member.empty() ? "" : NameGeneratedAdministrator(config);
  if (const bool emptied = QUORATE_TRY(EmptyIfUnused(config.data, generated)); emptied) {
    logger.Info("unused data directory emptied", {{"data", config.data}});
    return std::optional<std::string>();
  }
  if (member.empty()) {
    return std::optional<std::string>();
  }
  if (!files.Exists(mark)) {
    QUORATE_TRY(files.WriteFile(mark, member));
    QUORATE_TRY(files.Sync(mark));
    QUORATE_TRY(files.Sync(config.data));
  }
  const std::string reason = fmt::format(
      "this node has founded a second cluster at the address of a member of another one, which {} "
      "belongs to. Its data directory has changes that the other cluster lacks. To join, move it "
      "away and start with --join. To keep it, remove {} and start the node again",
      member, mark);
  logger.Fail("not serving", {{"reason", reason}});
  return std::optional(reason);
}

}  // namespace quorate::server
