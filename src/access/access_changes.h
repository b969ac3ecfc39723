// AccessChanges changes users, groups, grants, tokens, keys and webhooks, each with one transaction of the meta partition.
//
// All calls block until this node's AccessTable has the change. Their errors are those of names.h and of a
// commit, and
//   kNotFound        the user, group, grant or token does not exist
//   kAlreadyExists   the name is in use, or reserved
//   kInvalidArgument it would leave the server without an administrator, or lock the administrators out (way_in.h)
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "access/access_table.h"
#include "access/events.h"
#include "access/names.h"
#include "access/records.h"
#include "base/result.h"
#include "env/random.h"
#include "env/wall_clock.h"
#include "txn/transaction_manager.h"

namespace quorate::access {

inline constexpr std::array<std::string_view, 3> kScriptEvents = {"pre-receive", "update",
                                                                  "post-receive"};
inline constexpr std::size_t kScriptBytesMax = 1 << 20;

inline constexpr std::int64_t kExpiryMax = 253'402'300'799;  // The end of the year 9999.

// The key of the meta partition whose value signs short-lived credentials. It is not archived.
inline constexpr std::string_view kSigningKey = "secret/signing";

struct NewToken {
  std::string user{};
  std::string name{};
  Level level_max = Level::kAdmin;
  std::string scope{kEverything};
  std::int64_t expires_unix = 0;  // 0: never.
  // REQUIRES: CheckRefLimits() and the cluster version allow them.
  std::vector<std::string> refs{};
};

// kAlreadyExists: a user or a group has this name, or it is reserved.
Status CheckNameIsFree(txn::Transaction& transaction, const std::string& name);

// How a new webhook or script for `post-receive` records where it starts (hooks/start.h).
enum class HookStart : std::uint8_t {
  kEpoch,        // The cluster version allows that.
  kTime,         // One clock dates the hook and all pushes.
  kEarlierTime,  // The clock of a repository's leader may be behind.
};

class AccessChanges {
 public:
  using StageEvent = std::function<Status(txn::Transaction&, Event)>;

  // `by` is the actor of the transactions. All references outlive it. `table` follows `meta`.
  // `stage_event` gets the events of each change, within its transaction.
  AccessChanges(txn::TransactionManager& meta, env::Random& random, const env::WallClock& clock,
                const AccessTable& table, std::string by, StageEvent stage_event)
      : meta_(meta),
        random_(random),
        clock_(clock),
        table_(table),
        by_(std::move(by)),
        stage_event_(std::move(stage_event)) {}

  // From now on a change commits only if, at that moment, the caller's credential is valid and
  // `is_allowed` returns Ok. Otherwise it fails with kUnauthenticated or with that error. `is_allowed` asks
  // the table. `caller` outlives this object. The events name `author`.
  void OnBehalfOf(const Caller& caller, Author author, std::function<Status()> is_allowed);

  // `choose` is called for each new webhook or script. Without it they start by time.
  void StartHooksBy(std::function<HookStart()> choose) { choose_hook_start_ = std::move(choose); }

  struct NewUser {
    std::string name{};
    bool robot = false;
    bool administrator = false;
    std::string token{};  // The name of a first token; empty: none.
  };
  // Returns the token, or nothing. The first user must be an administrator with a token.
  Result<std::string> CreateUser(const NewUser& user);
  // Creates an administrator with a token that the operator has chosen, unless there is a user. Returns whether it has.
  Result<bool> CreateFirstAdministrator(std::string_view user, std::string_view token);
  Status SetAdministrator(std::string_view user, bool administrator);
  // Ends a suspension. Ok, too, if there is none.
  Status ResumeUser(std::string_view user);
  // With its tokens, SSH and signing keys, grants and memberships. Its webhooks and push mirrors pause (ownership.h).
  Status DeleteUser(std::string_view user);

  Status CreateGroup(std::string_view group);
  Status DeleteGroup(std::string_view group);
  // Ok, too, if it is a member already.
  Status AddMember(std::string_view group, std::string_view user);
  Status RemoveMember(std::string_view group, std::string_view user);

  // `subject` is a user, a group, `authenticated` or `anonymous`, who can only read. kNone takes back.
  Status Grant(std::string_view subject, std::string_view scope, Level level);

  // When a new token expires that is meant to expire at `wanted`: no later than the caller's own.
  std::int64_t ExpiryOf(std::int64_t wanted) const;
  // Returns the token, which nobody can ask for again. At the limit, expired tokens make room.
  Result<std::string> CreateToken(const NewToken& token);
  Status RevokeToken(std::string_view user, std::string_view name);

  // Returns the secret for the cookie. Removes the sessions with the keys in `displaced`.
  Result<std::string> StartSession(const Session& session,
                                   const std::vector<std::string>& displaced);
  // Ok, too, if it has ended already.
  Status EndSession(const std::string& key);

  // `line` is a public key as ssh-keygen writes it. kAlreadyExists also if another user has the key.
  // REQUIRES: `expires_unix` is 0, for never, unless the cluster version allows keys that expire.
  Status AddKey(std::string_view user, std::string_view name, std::string_view line,
                std::int64_t expires_unix = 0);
  Status RemoveKey(std::string_view user, std::string_view name);

  // The user of the key must be a robot. REQUIRES: the cluster version allows signing keys.
  Status AddSigningKey(std::string_view name, const SigningKey& key);
  Status RemoveSigningKey(std::string_view name);

  Status AddWebhook(std::string_view name, const Webhook& webhook);
  // kConflict: the stored one is no longer `former`.
  Status ReplaceWebhook(std::string_view name, const Webhook& former, const Webhook& changed);
  Status RemoveWebhook(std::string_view name);

  // `event` is one of kScriptEvents. Replaces the script that was there.
  Status SetScript(std::string_view event, std::string_view scope, std::string text,
                   bool skips_refused = false);
  Status RemoveScript(std::string_view event, std::string_view scope);

  // Replaces all limits of a scope from ParseScope().
  Status SetQuota(std::string_view scope, const Quota& quota);
  Status RemoveQuota(std::string_view scope);

  // Runs a change that has its own file, such as StageRenaming(). It runs again if what it has read changes before the commit.
  using Stage = std::function<Status(txn::Transaction&)>;
  Status Run(const Stage& stage);

  // Gives kSigningKey a random value, unless it has one.
  Status CreateSigningKey();

  // The tokens with these keys were used today.
  Status NoteUses(const std::vector<std::string>& keys);

 private:
  Status DeclareTokensRead(txn::Transaction& transaction) const;
  Status StageToken(txn::Transaction& transaction, const Token& record,
                    std::string_view token) const;
  // `lost` is the key of a user or a token that the change takes from the administrators, and `what` names it.
  Status CheckWayInRemains(txn::Transaction& transaction, std::string_view lost,
                           std::string_view what) const;
  template <class Hook>
  void SetStart(const txn::Transaction& transaction, Hook& hook) const;
  // Run() for a change that stores a setting with this scope.
  Status RunSetting(std::string_view scope, const Stage& stage);
  std::int64_t Now() const { return clock_.NowSeconds(); }

  txn::TransactionManager& meta_;
  env::Random& random_;
  const env::WallClock& clock_;
  const AccessTable& table_;
  const std::string by_;
  const StageEvent stage_event_;
  Author author_{.actor = by_};
  std::int64_t caller_expires_ = 0;  // 0: never.
  bool may_lock_out_ = true;         // The administrator's socket stays a way in.
  Stage check_caller_;               // Null: the server itself makes the changes.
  std::function<HookStart()> choose_hook_start_ = [] { return HookStart::kTime; };
};

}  // namespace quorate::access
