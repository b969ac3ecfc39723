#include "sim/cluster/year/team.h"

#include <fmt/format.h>

#include <array>
#include <utility>
#include <vector>

#include "cluster/housekeeping/archive_wait.h"
#include "git/config/import_marks.h"
#include "service/commands/fork.h"
#include "service/commands/transact.h"
#include "sim/cluster/client.h"
#include "txn/blocking.h"

namespace quorate::sim {
namespace {

// Each one costs a rehearsal a month, and a round of housekeeping for each of its jobs.
constexpr std::size_t kYearRepositoriesMin = 3;
constexpr std::size_t kYearRepositoriesMax = 4;

Status Unless(Code harmless, const Status& done) {
  return done || done.error().code() == harmless ? Ok() : done;
}

}  // namespace

YearRepository& YearTeam::AnyRepository() {
  return ledger_.repositories[prng_.Below(ledger_.repositories.size())];
}

std::string YearTeam::NewName(const char* kind) {
  return fmt::format("{}-{}", kind, ++last_number_);
}

std::shared_ptr<NodeLife> YearTeam::AnyLife(const RunState::Nodes& nodes) {
  std::vector<std::shared_ptr<NodeLife>> running;
  for (const auto& node : nodes) {
    if (std::shared_ptr<NodeLife> life = node->life()) {
      running.push_back(std::move(life));
    }
  }
  return running.empty() ? nullptr : running[prng_.Below(running.size())];
}

Status YearTeam::Send(const std::string& name, service::Effect effect,
                      std::function<Status(const ServedRequest&)> serve) {
  const std::shared_ptr<NodeLife> life = AnyLife(place_.all_nodes());
  if (life == nullptr) {
    return Error(Code::kUnavailable, "no node runs");
  }
  return SendRequest(place_, *life,
                     {.effect = effect,
                      .find = [&name](NodeLife& at) { return ServeFind(at, name); },
                      .serve = std::move(serve)});
}

Result<std::optional<git::ObjectId>> YearTeam::ReadTip(const std::string& name) {
  std::optional<git::ObjectId> tip;
  QUORATE_TRY(Send(name, service::Effect::kReads, [&](const ServedRequest& at) -> Status {
    tip = QUORATE_TRY(SimulatedClient::ReadRestoredTip(at.life, name));
    return Ok();
  }));
  return tip;
}

void YearTeam::Work() {
  while (ledger_.repositories.size() < kYearRepositoriesMin && !place_.failure()) {
    Create();
  }
  for (std::uint64_t left = 1 + prng_.Below(3); left > 0 && !place_.failure(); --left) {
    YearRepository& repository = AnyRepository();
    Push(repository, /*forced=*/!prng_.OneIn(3));
  }
  if (place_.failure() || prng_.OneIn(2)) {
    return;
  }
  if (ledger_.repositories.size() >= kYearRepositoriesMax) {
    Delete();
  } else if (prng_.OneIn(2)) {
    Fork();
  } else {
    Create();
  }
}

void YearTeam::PushToBusy() {
  for (YearRepository& repository : ledger_.repositories) {
    if (repository.is_busy) {
      Push(repository, /*forced=*/false);
    }
  }
}

void YearTeam::ReadAll() {
  for (const YearRepository& repository : ledger_.repositories) {
    insist_(repository.name + " is read", [&]() -> Status {
      const std::optional<git::ObjectId> tip = QUORATE_TRY(ReadTip(repository.name));
      if (tip != repository.tip()) {
        place_.Fail(fmt::format("the branch of {} is at {} instead of {}", repository.name,
                                tip ? tip->ToHex() : "nothing", repository.tip().ToHex()));
      }
      return Ok();
    });
  }
}

// An attempt without an answer may have made it.
void YearTeam::Make(YearRepository& repository, const std::function<Status(NodeLife&)>& make) {
  repository.is_busy = prng_.OneIn(3);
  insist_(repository.name + (repository.is_busy ? " is made, and is busy" : " is made"),
          [&]() -> Status {
            const std::shared_ptr<NodeLife> life = AnyLife(place_.nodes());
            QUORATE_TRY(life ? Unless(Code::kAlreadyExists, make(*life))
                             : Error(Code::kUnavailable, "no node runs"));
            return Send(repository.name, service::Effect::kReads, [&](const ServedRequest& at) {
              repository.partition = at.open->partition();
              return Ok();
            });
          });
  repository.created = ledger_.LatestTime();
}

void YearTeam::Create() {
  const std::size_t kind = prng_.Below(3);
  YearRepository repository{.name = NewName(std::array{"pushed", "configured", "imported"}[kind])};
  Make(repository, [&repository](NodeLife& life) -> Status {
    QUORATE_TRY(life.world().Create(repository.name));
    return Ok();
  });
  if (kind == 1) {
    Configure(repository, "receive.denyDeletes", "true");
  } else if (kind == 2) {
    Configure(repository, git::kImportStateVariable, git::kImportUnfinished);
  }
  Push(repository, /*forced=*/false);
  if (kind == 2) {
    Configure(repository, git::kImportStateVariable, git::kImportFinished);
  }
  ledger_.repositories.push_back(std::move(repository));
}

void YearTeam::Configure(const YearRepository& repository, std::string_view name,
                         std::string_view value) {
  const auto serve = [&](const ServedRequest& at) -> Status {
    QUORATE_TRY(service::Transact(at.life.services(), at.context, service::Action::kConfigure,
                                  *at.open, [&](txn::Transaction& transaction) {
                                    return transaction.StageConfig(
                                        at.open->id(), name, std::nullopt, {std::string(value)});
                                  }));
    return Ok();
  };
  insist_(fmt::format("{} gets {} = {}", repository.name, name, value),
          [&] { return Send(repository.name, service::Effect::kWrites, serve); });
}

void YearTeam::Push(YearRepository& repository, bool forced) {
  constexpr git::ObjectFormat kFormat = git::ObjectFormat::kSha1;
  std::optional<git::LfsPointer> file;
  if (prng_.OneIn(5)) {
    const std::string bytes = NewName("file");
    file = {.id = Sha256(bytes), .size = bytes.size()};
    insist_(repository.name + " gets an LFS file", [&] {
      return Send(repository.name, service::Effect::kWritesOnce,
                  [&](const ServedRequest& at) { return ServeUpload(at, bytes); });
    });
  }
  const bool is_first = repository.branch.empty();
  const git::ObjectId from = is_first ? git::ObjectId::Zero(kFormat) : repository.tip();
  const git::SmallPush push = SimulatedClient::MakeLfsPush(
      kFormat, NewName("commit"),
      is_first || forced ? std::vector<git::ObjectId>() : std::vector{from}, file);
  const auto serve = [&](const ServedRequest& at) -> Status {
    QUORATE_TRY(ServePush(at, from, push, std::nullopt));
    return Ok();
  };
  const UnixTime begun = TrueNow();
  insist_(
      fmt::format("{} gets {}{}", repository.name, push.commit.ToHex(), forced ? " by force" : ""),
      [&]() -> Status {
        const Status pushed = Send(repository.name, service::Effect::kWritesOnce, serve);
        return pushed || QUORATE_TRY(ReadTip(repository.name)) == push.commit ? Ok() : pushed;
      });
  ++place_.acknowledged;
  if (forced) {
    YearLedger::NoteForcedPush(repository, begun);
  }
  repository.branch.push_back({.commit = push.commit,
                               .lfs_file = file ? std::optional(file->id) : std::nullopt,
                               .time = begun});
}

void YearTeam::Fork() {
  YearRepository& origin = AnyRepository();
  origin.NoteShared();
  YearRepository fork{.name = NewName("fork"), .branch = origin.branch};
  Make(fork, [&](NodeLife& life) -> Status {
    const service::RepositoryHandle open = QUORATE_TRY(ServeFind(life, origin.name));
    return service::Fork(life.services(), {.caller = {.unrestricted = true}, .actor = "story"},
                         *open, fork.name);
  });
  ledger_.repositories.push_back(std::move(fork));
}

void YearTeam::Delete() {
  const std::string name = AnyRepository().name;
  insist_(name + " is deleted", [&]() -> Status {
    const std::shared_ptr<NodeLife> life = AnyLife(place_.nodes());
    QUORATE_TRY(life ? Unless(Code::kNotFound, life->node().archive_wait().Await(name))
                     : Error(Code::kUnavailable, "no node runs"));
    return Unless(Code::kNotFound, life->world().Delete(name));
  });
  const auto deleted = std::ranges::find(ledger_.repositories, name, &YearRepository::name);
  ledger_.NoteDeletion(*deleted);
  ledger_.repositories.erase(deleted);
}

}  // namespace quorate::sim
