// AccessTable answers who a caller is and what it may do.
//
// The keys of records.h in the meta partition hold the truth. The table follows the entries that this
// node's replica of the meta partition applies, so every node answers by itself, from memory.
//
// As long as there is no user, nobody is asked who he is, and everybody may do everything.
//
// Safe from any thread. Nothing blocks, except for Load().
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "access/names.h"
#include "access/records.h"
#include "access/reserved_names.h"
#include "access/token_index.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"
#include "env/wall_clock.h"
#include "git/rules/ref_protection.h"
#include "txn/transaction_manager.h"

namespace quorate::access {

struct Mirror;
class PrefixRules;

// The widest prefix comes first.
using InheritedRules = std::vector<std::shared_ptr<const PrefixRules>>;

inline constexpr std::size_t kGrantsMax = 1'000'000;
inline constexpr std::size_t kWebhooksMax = 10'000;
inline constexpr std::size_t kSessionsMax = 50;  // Of one token, and of one user without a token.
// The repositories of GitLab's storage NAME are below gitlab/NAME/.
inline constexpr std::string_view kStoragesPrefix = "gitlab/";

// Who makes a request.
struct Caller {
  std::string user{};        // Empty: nobody knows.
  std::string credential{};  // The name of the token, or of the key.
  // What the credential allows at most, and where.
  Level level_max = Level::kAdmin;
  std::string scope{kEverything};
  std::vector<std::string> refs{};  // See ref_limits.h.
  // A job of another system, which has shown a token of that system. It administers no users, and makes no tokens, which
  // would outlive it.
  bool is_job = false;
  bool is_self_signed = false;  // The job has shown a token of a SigningKey.
  // May do everything without being a user: there are no users yet.
  bool unrestricted = false;
  std::int64_t expires_unix = 0;  // Of the token or key; 0: never.
  std::int64_t created_unix = 0;  // Of the token or key; 0: unknown.
  bool over_ssh = false;
  // Has connected to the administrator's socket, and so has an account on this machine.
  bool on_socket = false;
  std::string record{};   // The key of the credential in the meta partition, if it has one.
  std::string session{};  // The key of the session that stands for the credential, if any.

  // As the history of a repository names it.
  std::string ToString() const { return credential.empty() ? user : user + "/" + credential; }
};

class AccessTable {
 public:
  // The clocks outlive it.
  AccessTable(const env::Clock& clock, const env::WallClock& wall) : clock_(clock), wall_(wall) {}

  AccessTable(const AccessTable&) = delete;
  AccessTable& operator=(const AccessTable&) = delete;

  // txn::TransactionManagerDeps::on_keys of the meta partition, also before Load().
  void OnKeys(Lsn lsn, const std::vector<txn::KeyUpdate>& updates);
  // Reads everything. Blocks.
  Status Load(const txn::TransactionManager& meta);
  // CheckCurrent() fails after this monotonic time, whatever Confirm() has said.
  void ExpireAt(std::chrono::nanoseconds time) { expires_at_.store(time); }
  // This node has just heard that its replica of the meta partition is current.
  void Confirm() { ConfirmAt(clock_.Monotonic()); }
  // The replica was current at this monotonic time.
  void ConfirmAt(std::chrono::nanoseconds time);
  // kUnavailable: the last Confirm() is more than five minutes old, or there was none since the
  // start. The table may then lack any change, even the first user.
  Status CheckCurrent() const;
  // The monotonic time of the last Confirm().
  std::optional<std::chrono::nanoseconds> confirmed_at() const;
  // For a node that serves stale reads: credentials are looked up without CheckCurrent(). Callers then
  // decide for each request whether the table is current enough.
  void AllowUnconfirmed() { allows_unconfirmed_ = true; }

  bool has_users() const { return has_users_.load(); }

  // Returns the owner of a token.
  //   kInvalidArgument   it is unknown, revoked or expired; the message says which, as far as that is known
  //   kPermissionDenied  its user is suspended
  //   kUnavailable       see CheckCurrent()
  Result<Caller> Authenticate(std::string_view token);
  // The same without CheckCurrent(), for what must work while the cluster has no majority.
  Result<Caller> AuthenticateUnconfirmed(std::string_view token);
  // Returns the record of an expired token for the log, at most once a day for each token.
  std::optional<Token> TakeExpired(std::string_view token);

  // The same for the owner of a key for SSH, by its SHA-256 in hexadecimal.
  Result<Caller> AuthenticateKey(std::string_view digest) const;

  // The same for the owner of a token or of a key, by Caller::record.
  Result<Caller> AuthenticateRecord(const std::string& record);
  // The same for a user whom somebody else has authenticated, such as a proxy. Capital letters do not matter.
  Result<Caller> FindAuthenticated(std::string_view name) const;

  // The same for a job that is this robot. `job` is its name in the history of repositories.
  Result<Caller> FindRobot(std::string_view name, std::string job) const;

  // The same for a browser, by the secret in its cookie. Does not call CheckCurrent().
  Result<Caller> AuthenticateSession(std::string_view secret);
  // The keys to remove when `added` begins: the sessions that end first, beyond kSessionsMax and kExpiredSessionsKept.
  std::vector<std::string> SessionsDisplacedBy(const Session& added) const;

  // kUnauthenticated: the caller's credential or user is gone, or the server has got its first user.
  // kPermissionDenied: the user is suspended.
  Status CheckStillValid(const Caller& caller) const;
  // The beginnings of the keys that give the caller its rights.
  std::vector<std::string> RecordsOf(const Caller& caller) const;

  // The name that a repository has now, if this is a former one. Otherwise `name` itself.
  std::string PresentName(std::string_view name) const;
  // In the order of names.
  std::vector<std::string> FormerNames(std::string_view repository) const;

  // As in NameSettings. No name in a storage of GitLab is reserved, because GitLab chooses those.
  std::vector<std::string_view> FindReservation(std::string_view name) const;
  bool IsPrepared(std::string_view name) const;
  std::vector<std::string> ListIdlePreparedNames(std::size_t limit) const;

  // A former name has the grants of the present one. So a rename does not disturb a request that is under way.
  Level LevelOf(const Caller& caller, std::string_view repository) const;
  // For the settings of a name or a prefix, whichever repository that leads to.
  Level LevelOnScope(const Caller& caller, std::string_view scope) const;
  // Whether the caller may create this repository: a grant for a prefix of its name allows to write.
  // A token that is limited to some references creates none.
  bool MayCreate(const Caller& caller, std::string_view repository) const;
  // Whether the caller is one of these users, or belongs to one of these groups.
  bool IsAmong(const Caller& caller, const git::RefProtection::Holders& holders) const;
  // The users and groups that have these names now. kInvalidArgument names one that nobody has. An administrator, who may
  // list all names, also learns the nearest one.
  Result<git::RefProtection::Holders> FindHolders(const Caller& caller,
                                                  const std::vector<std::string>& names) const;
  // Whether the user or group that a rule names is still there.
  bool IsThere(const git::RefProtection::Holder& holder) const;
  // Whether the caller may change users, nodes and what else belongs to the whole server.
  bool IsAdministrator(const Caller& caller) const;

  // The filesystem id of a storage of GitLab. Nothing: no call has used that storage yet.
  std::optional<std::string> FindStorage(std::string_view name) const;
  // Whether the name belongs to such a storage. Only administrators, the local socket and grants within the storage open it.
  bool IsInStorage(std::string_view repository) const;

  // In the order of names.
  struct UserEntry {
    std::string name;
    User user;
    std::vector<std::string> groups;
  };
  std::vector<UserEntry> Users() const;
  std::optional<User> FindUser(std::string_view name) const;
  std::map<std::string, std::set<std::string>> Groups() const;  // With their members.
  struct GrantEntry {
    std::string subject;
    std::string scope;
    Level level;
  };
  std::vector<GrantEntry> Grants() const;
  // Those that apply to a user, also through a group, `authenticated` or `anonymous`. By scope.
  std::vector<GrantEntry> GrantsOf(const std::string& user) const;
  // kResourceExhausted: the server has as many grants, or webhooks, as it may have.
  Status CheckGrantLimit(std::string_view subject, std::string_view scope) const;
  Status CheckWebhookLimit() const;
  std::vector<Token> Tokens() const;  // In no particular order.
  std::vector<Token> TokensOf(std::string_view user) const;
  // As in TokenIndex.
  std::vector<std::string> KeysOfTokens(std::string_view user) const;
  std::string FindKeyOfToken(std::string_view user, std::string_view name) const;
  TokenRoom FindRoomForToken(std::string_view user) const;
  std::map<std::string, SigningKey> SigningKeys() const;
  std::optional<SigningKey> FindSigningKey(const std::string& name) const;
  std::map<std::string, Webhook> Webhooks() const;
  // A number that changes whenever Webhooks() or Scripts() does. Takes no lock.
  std::uint64_t hook_changes() const { return hook_changes_; }
  // The latest `created_unix_micros` of any webhook or script, or 0.
  std::int64_t NewestHookTime() const;
  // The greatest epoch of any webhook or script that this table has had. Returns nullopt if it never had one. Takes no lock.
  std::optional<std::uint64_t> NewestHookEpoch() const;
  struct ScriptEntry {
    std::string event;  // "pre-receive"
    std::string scope;
    std::shared_ptr<const Script> script;
  };
  // By event; wider scopes first.
  std::vector<ScriptEntry> Scripts() const;
  // Those that run for a repository, also by a former name.
  std::vector<ScriptEntry> ScriptsOf(std::string_view repository, std::string_view event) const;
  std::vector<SshKey> KeysOf(std::string_view user) const;

  using QuotasByScope = std::map<std::string, Quota, std::less<>>;
  bool has_quotas() const { return has_quotas_.load(); }
  QuotasByScope Quotas() const;
  // Those whose scope covers this name.
  QuotasByScope QuotasOf(std::string_view name) const;

  // Of the prefixes that cover a repository or a prefix, also by a former name. Like a grant, a prefix that is wider than a
  // storage of GitLab does not reach into it.
  InheritedRules RulesOf(std::string_view name) const;
  // Of this prefix and the narrower ones, in the order of names.
  std::vector<std::shared_ptr<const PrefixRules>> RulesWithin(std::string_view prefix) const;
  // What is left of kAllRulesBytesMax.
  std::size_t SpareRuleBytes() const;

  using SharedMirrors = std::shared_ptr<const std::vector<Mirror>>;
  using MirrorsByRepository = std::map<std::string, SharedMirrors, std::less<>>;
  bool has_mirrors() const { return has_mirrors_.load(); }
  MirrorsByRepository Mirrors() const;
  // Also by a former name. Never null.
  SharedMirrors MirrorsOf(std::string_view repository) const;

  // The keys of tokens that were used today for the first time, each once.
  std::vector<std::string> TakeFirstUses();

 private:
  static constexpr std::chrono::nanoseconds kNever = std::chrono::nanoseconds::min();

  struct Event {
    Lsn lsn;
    std::string key;
    std::optional<std::string> value;
  };

  void Set(const std::string& key, const std::optional<std::string>& value)
      QUORATE_REQUIRES(mutex_);
  void SetRecord(const Key& parsed, const std::string& key, const std::optional<std::string>& value)
      QUORATE_REQUIRES(mutex_);
  // The scope of the setting that the table has under this key. Empty: there is none.
  std::string_view FindScope(const Key& parsed, const std::string& key) const
      QUORATE_REQUIRES(mutex_);
  void SetToken(const std::string& key, const std::optional<std::string>& value)
      QUORATE_REQUIRES(mutex_);
  void SetRules(const std::string& prefix, const std::optional<std::string>& value)
      QUORATE_REQUIRES(mutex_);
  void SetMirrors(const std::string& repository, const std::optional<std::string>& value)
      QUORATE_REQUIRES(mutex_);
  void NoteHook(std::uint64_t epoch) QUORATE_REQUIRES(mutex_);
  std::string_view Resolve(std::string_view name) const QUORATE_REQUIRES(mutex_);
  Level Granted(std::string_view subject, std::string_view repository, bool prefixes_only) const
      QUORATE_REQUIRES(mutex_);
  Level Find(const Caller& caller, std::string_view repository, bool prefixes_only) const
      QUORATE_REQUIRES(mutex_);

  // The length of gitlab/NAME/ if the repository is in a storage, else 0.
  std::size_t StoragePrefixSize(std::string_view repository) const QUORATE_REQUIRES(mutex_);
  // When the user or group was created; 0: it is a word that every rule knows. Nothing: there is none.
  std::optional<std::int64_t> CreationOf(std::string_view name) const QUORATE_REQUIRES(mutex_);
  bool Has(const git::RefProtection::Holder& holder) const QUORATE_REQUIRES(mutex_);
  Status CheckUsable() const { return allows_unconfirmed_ ? Ok() : CheckCurrent(); }
  Result<Caller> OwnerOfToken(const std::string& key);
  std::optional<Session> FindLiveSession(const std::string& key) const;
  std::string NearestName(std::string_view name) const;
  std::int64_t Now() const { return wall_.NowSeconds(); }

  const env::Clock& clock_;
  const env::WallClock& wall_;
  std::atomic<std::chrono::nanoseconds> confirmed_{kNever};
  std::atomic<bool> allows_unconfirmed_{false};
  std::atomic<bool> has_users_{false};
  std::atomic<bool> has_quotas_{false};
  std::atomic<std::chrono::nanoseconds> expires_at_{std::chrono::nanoseconds::max()};
  std::atomic<bool> has_mirrors_{false};
  std::atomic<bool> had_hooks_{false};
  std::atomic<std::uint64_t> hook_changes_{0};
  std::atomic<std::uint64_t> hook_epoch_{0};

  mutable Mutex mutex_;  // Guards what follows.
  std::map<std::string, User, std::less<>> users_ QUORATE_GUARDED_BY(mutex_);
  std::map<std::string, std::set<std::string>, std::less<>> members_
      QUORATE_GUARDED_BY(mutex_);  // By group.
  std::map<std::string, std::int64_t, std::less<>> group_creations_ QUORATE_GUARDED_BY(mutex_);
  std::map<std::string, std::set<std::string>, std::less<>> groups_of_
      QUORATE_GUARDED_BY(mutex_);  // By user.
  std::map<std::string, std::map<std::string, Level, std::less<>>, std::less<>> grants_
      QUORATE_GUARDED_BY(mutex_);  // By subject and scope.
  std::size_t grant_count_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::map<std::string, Token, std::less<>> tokens_ QUORATE_GUARDED_BY(mutex_);     // By key.
  std::map<std::string, SshKey, std::less<>> ssh_keys_ QUORATE_GUARDED_BY(mutex_);  // By key.
  std::map<std::string, Session> sessions_ QUORATE_GUARDED_BY(mutex_);              // By key.
  TokenIndex token_index_ QUORATE_GUARDED_BY(mutex_);
  std::map<std::string, SigningKey> signing_keys_ QUORATE_GUARDED_BY(mutex_);
  std::map<std::string, Webhook> webhooks_ QUORATE_GUARDED_BY(mutex_);
  std::map<std::pair<std::string, std::string>, std::shared_ptr<const Script>> scripts_
      QUORATE_GUARDED_BY(mutex_);  // By event and scope.
  std::map<std::string, std::string, std::less<>> storages_ QUORATE_GUARDED_BY(mutex_);
  std::map<std::string, std::string, std::less<>> present_names_
      QUORATE_GUARDED_BY(mutex_);  // By former name.
  NameSettings name_settings_ QUORATE_GUARDED_BY(mutex_);
  QuotasByScope quotas_ QUORATE_GUARDED_BY(mutex_);
  std::map<std::string, std::shared_ptr<const PrefixRules>, std::less<>> rules_
      QUORATE_GUARDED_BY(mutex_);
  std::size_t rule_bytes_ QUORATE_GUARDED_BY(mutex_) = 0;
  MirrorsByRepository mirrors_ QUORATE_GUARDED_BY(mutex_);
  std::set<std::string> first_uses_ QUORATE_GUARDED_BY(mutex_);
  // The day on which TakeExpired() last returned a token, by key.
  std::map<std::string, std::int64_t> expiry_days_ QUORATE_GUARDED_BY(mutex_);
  std::vector<Event> early_ QUORATE_GUARDED_BY(mutex_);  // Before Load().
  bool loaded_ QUORATE_GUARDED_BY(mutex_) = false;
};

}  // namespace quorate::access
