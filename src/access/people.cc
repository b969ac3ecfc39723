#include "access/people.h"

#include <fmt/format.h>

#include <optional>
#include <string_view>
#include <utility>

#include "access/access_changes.h"
#include "access/records.h"
#include "base/bytes.h"

namespace quorate::access {
namespace {

class PersonStager {
 public:
  PersonStager(txn::Transaction& transaction, const Person& person, std::int64_t now_unix_micros)
      : transaction_(transaction), person_(person), now_(now_unix_micros) {}

  Result<StagedPerson> Run() {
    QUORATE_TRY(FindBoundUser());
    const std::string before = Encode(user_);
    if (staged_.user.empty()) {
      if (!person_.is_allowed) {
        return staged_;
      }
      QUORATE_TRY(BindUser());
    }
    QUORATE_TRY(NoteClient());
    QUORATE_TRY(SetGroups());
    QUORATE_TRY(person_.is_allowed ? Ok() : EndSessions());
    SetSuspension();
    if (Encode(user_) != before) {  // A write would make other sign-ins run again.
      QUORATE_TRY(transaction_.StageKey(KeyOfUser(), std::nullopt, Encode(user_)));
    }
    staged_.created_unix_micros = user_.created_unix_micros;
    return staged_;
  }

 private:
  std::string KeyOfUser() const { return KeyPrefix(Key::Kind::kUser) + staged_.user; }

  Status FindBoundUser() {
    const std::string prefix = KeyPrefix(Key::Kind::kUser);
    bool has_users = false;
    QUORATE_TRY(transaction_.ForEachKey(prefix, [&](std::string_view key, std::string_view value) {
      has_users = true;
      const Result<User> user = DecodeUser(value);
      if (user && user->issuer == person_.issuer && user->subject == person_.subject) {
        staged_.user = key.substr(prefix.size());
        user_ = *user;
      }
      return staged_.user.empty();
    }));
    return has_users ? Ok()
                     : Status(Error(Code::kPermissionDenied,
                                    "this server has no administrator yet: `quorate user create "
                                    "NAME --admin` creates one"));
  }

  // Subjects are comparable only for one issuer and client. An unknown client counts as the same.
  bool IsOfAnotherPerson() const {
    return user_.issuer == person_.issuer && (user_.client_id == person_.client_id ||
                                              user_.client_id.empty() || person_.client_id.empty());
  }

  Status NoteClient() {
    if (person_.client_id.empty()) {
      return Ok();
    }
    const std::string former = std::exchange(user_.client_id, person_.client_id);
    return former.empty() ? NoteClientOfOthers() : Ok();
  }

  // Records from before cluster version 5 have no client id. One subject that still matches shows which client they used.
  Status NoteClientOfOthers() {
    constexpr std::size_t kUsersAtOnce = 1000;  // A sign-in of one of the rest continues.
    std::vector<std::pair<std::string, User>> others;
    QUORATE_TRY(transaction_.ForEachKey(KeyPrefix(Key::Kind::kUser), [&](std::string_view key,
                                                                         std::string_view value) {
      const Result<User> user = DecodeUser(value);
      if (user && user->issuer == person_.issuer && user->client_id.empty() && key != KeyOfUser()) {
        others.emplace_back(key, *user);
      }
      return others.size() < kUsersAtOnce;
    }));
    for (auto& [key, user] : others) {
      user.client_id = person_.client_id;
      QUORATE_TRY(transaction_.StageKey(key, std::nullopt, Encode(user)));
    }
    return Ok();
  }

  Status CheckAdoptable() const {
    if (user_.robot || IsOfAnotherPerson()) {
      return Error(
          Code::kAlreadyExists,
          fmt::format(
              "the name {} belongs to a robot or to another person here; ask an administrator",
              person_.name));
    }
    if (person_.adoption == Adoption::kAny ||
        (person_.adoption == Adoption::kUnlessAdministrator && !user_.administrator)) {
      return Ok();
    }
    return Error(Code::kAlreadyExists,
                 fmt::format("there is a user {} already. If that is you, ask an administrator to "
                             "add the name to sign_in.adopt_users",
                             person_.name));
  }

  Status BindUser() {
    staged_.user = person_.name;
    const std::optional<std::string> stored = QUORATE_TRY(transaction_.FindKey(KeyOfUser()));
    if (stored) {
      user_ = QUORATE_TRY(DecodeUser(*stored));
      QUORATE_TRY(CheckAdoptable());
    } else if (!person_.may_get_new_user) {
      return Error(
          Code::kPermissionDenied,
          fmt::format("{} has no user here, and this server creates none. Ask an "
                      "administrator to set sign_in.allow_groups or sign_in.allow_everyone",
                      person_.name));
    } else if (person_.mapped_groups.contains(person_.name)) {
      return Error(Code::kAlreadyExists,
                   fmt::format("the name {} is that of a group", person_.name));
    } else {
      QUORATE_TRY(CheckNameIsFree(transaction_, person_.name));
      user_.created_unix_micros = now_;
    }
    user_.issuer = person_.issuer;
    user_.subject = person_.subject;
    user_.client_id = person_.client_id;
    staged_.changes.push_back(fmt::format("{} user {} for subject {}", stored ? "adopt" : "create",
                                          person_.name, Printable(person_.subject)));
    return Ok();
  }

  void SetSuspension() {
    const bool suspends = !person_.is_allowed && (person_.may_be_suspended || user_.suspended);
    if (std::exchange(user_.suspended, suspends) != suspends) {
      staged_.changes.push_back(fmt::format("{} the tokens and keys of {}",
                                            suspends ? "suspend" : "resume", staged_.user));
    }
  }

  Status EndSessions() {
    std::vector<std::string> keys;
    QUORATE_TRY(transaction_.ForEachKey(KeyPrefix(Key::Kind::kSession),
                                        [&](std::string_view key, std::string_view value) {
                                          if (const Result<Session> session = DecodeSession(value);
                                              session && session->user == staged_.user) {
                                            keys.emplace_back(key);
                                          }
                                          return true;
                                        }));
    if (!keys.empty()) {
      staged_.changes.push_back("end the sessions of " + staged_.user);
    }
    for (std::string& key : keys) {
      QUORATE_TRY(transaction_.StageKey(std::move(key), std::nullopt, std::nullopt));
    }
    return Ok();
  }

  // A group that is no longer mapped loses the members that the provider gave it.
  Status SetGroups() {
    std::set<std::string> decided = person_.mapped_groups;
    decided.insert(user_.provided_groups.begin(), user_.provided_groups.end());
    for (const std::string& group : decided) {
      QUORATE_TRY(SetMember(group, person_.groups.contains(group)));
    }
    user_.provided_groups.assign(person_.groups.begin(), person_.groups.end());
    return Ok();
  }

  Status SetMember(const std::string& group, bool wanted) {
    const std::string key = KeyPrefix(Key::Kind::kMember, group) + staged_.user;
    const std::optional<std::string> stored = QUORATE_TRY(transaction_.FindKey(key));
    if (stored.has_value() == wanted) {
      return Ok();
    }
    if (!wanted) {
      staged_.changes.push_back(fmt::format("remove {} from group {}", staged_.user, group));
      return transaction_.StageKey(key, std::nullopt, std::nullopt);
    }
    QUORATE_TRY(CreateMissingGroup(group));
    staged_.changes.push_back(fmt::format("add {} to group {}", staged_.user, group));
    return transaction_.StageKey(key, std::nullopt, EncodeTime(now_));
  }

  Status CreateMissingGroup(const std::string& group) {
    const std::string key = KeyPrefix(Key::Kind::kGroup) + group;
    if (QUORATE_TRY(transaction_.FindKey(key))) {
      return Ok();
    }
    if (Status is_free = CheckNameIsFree(transaction_, group); !is_free) {
      return std::move(is_free).error().Wrap("a group of sign_in.groups cannot be created");
    }
    staged_.changes.push_back("create group " + group);
    return transaction_.StageKey(key, std::nullopt, EncodeTime(now_));
  }

  txn::Transaction& transaction_;
  const Person& person_;
  const std::int64_t now_;
  User user_;
  StagedPerson staged_;
};

}  // namespace

Result<StagedPerson> StagePerson(txn::Transaction& transaction, const Person& person,
                                 std::int64_t now_unix_micros) {
  return PersonStager(transaction, person, now_unix_micros).Run();
}

}  // namespace quorate::access
