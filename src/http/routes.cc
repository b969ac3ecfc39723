#include "http/routes.h"

#include "access/access_changes.h"
#include "cluster/cluster_admin.h"
#include "http/api/access_api.h"
#include "http/api/browse_api.h"
#include "http/api/cluster_api.h"
#include "http/api/config_api.h"
#include "http/api/consumers_api.h"
#include "http/api/events_api.h"
#include "http/api/fork_api.h"
#include "http/api/gitlab_api.h"
#include "http/api/health.h"
#include "http/api/history_api.h"
#include "http/api/import_api.h"
#include "http/api/lfs_api.h"
#include "http/api/lfs_bucket_api.h"
#include "http/api/merge_preview.h"
#include "http/api/mirror_api.h"
#include "http/api/provider_api.h"
#include "http/api/purge_api.h"
#include "http/api/quota_api.h"
#include "http/api/repositories_api.h"
#include "http/api/script_api.h"
#include "http/api/session_api.h"
#include "http/api/signing_key_api.h"
#include "http/api/storage_api.h"
#include "http/api/text_api.h"
#include "http/api/usage_api.h"
#include "http/api/webhook_api.h"
#include "http/api/write_api.h"
#include "http/download/download_routes.h"
#include "http/git/git_routes.h"
#include "http/lfs/batch.h"
#include "http/lfs/lfs_caller.h"
#include "http/lfs/lock_routes.h"
#include "http/lfs/transfer_routes.h"
#include "http/page.h"

namespace quorate::http {

std::span<const Route> Routes() {
  using enum service::Action;
  using enum Runs;
  constexpr std::size_t kNoBody = 0;
  constexpr std::size_t kJson = 64 << 10;
  constexpr std::size_t kScript =
      6 * access::kScriptBytesMax + 4096;  // JSON may need six bytes for one.

  // clang-format off
  static constexpr Route kRoutes[] = {
    {"GET",    "/{repository}/info/refs?service=git-upload-pack", kRead, kAtReplica, &ServeFetchRefs},
    {"GET",    "/{repository}/info/refs?service=git-receive-pack", kPush, kAtReplicaOrNew, &ServePushRefs},
    {"POST",   "/{repository}/git-upload-pack", kRead, kAtReplica, &ServeFetch},
    {"POST",   "/{repository}/git-receive-pack", kPush, kAtReplicaOrNew, &ServePush},
    {"POST",   "/{repository}/git-upload-archive", kRead, kAtReplica, &ServeArchive},

    // Downloads (download/download_path.h).
    {"GET",    "/{repository}/raw/{rev}/{path}", kRead, kAtReplica, &Browse<SendRawFile>},
    {"GET",    "/{repository}/archive/{rev}.{format}", kRead, kAtReplica, &Browse<SendNamedArchive>},

    // Git LFS: files (lfs/lfs_route.h).
    {"POST",   "/{repository}/info/lfs/authenticate", kRead, kHere, &ServeLfsAuthenticate},
    {"POST",   "/{repository}/info/lfs/objects/batch", kRead, kAtReplicaOrNew, &ServeLfsBatch},
    {"GET",    "/{repository}/info/lfs/objects/{oid}", kRead, kAtReplica, &ServeLfsDownload},
    {"PUT",    "/{repository}/info/lfs/objects/{oid}", kPush, kAtReplicaOrNew, &ServeLfsUpload},

    // Git LFS: locks.
    {"GET",    "/{repository}/info/lfs/locks", kRead, kAtReplicaOrNew, &ServeLockList},
    {"POST",   "/{repository}/info/lfs/locks", kPush, kAtReplica, &ServeLock},
    {"POST",   "/{repository}/info/lfs/locks/verify", kPush, kAtReplicaOrNew, &ServeLockVerify},
    {"POST",   "/{repository}/info/lfs/locks/{id}/unlock", kPush, kAtReplica, &ServeUnlock},

    {"GET",    "/readyz", kProbe, kHere, &ShowReady},
    {"GET",    "/livez", kProbe, kHere, &ShowAlive},
    {"GET",    "/metrics", kReadMetrics, kHere, &ShowMetrics},
    {"GET",    "/", kProbe, kHere, &ShowPageFile},
    {"GET",    "/-/page.css", kProbe, kHere, &ShowPageFile},
    {"GET",    "/-/page.js", kProbe, kHere, &ShowPageFile},
    {"GET",    "/-/browse.js", kProbe, kHere, &ShowPageFile},
    {"GET",    "/-/account.js", kProbe, kHere, &ShowPageFile},
    {"GET",    "/-/highlight.js", kProbe, kHere, &ShowPageFile},
    {"GET",    "/api/v1/openapi.yaml", kProbe, kHere, &ShowPageFile},
    {"GET",    "/api/v1/server", kProbe, kWithoutMajority, &ShowServer},

    // No name has a component that ends with ".git", so a resource cannot hide a repository.
    {"GET",    "/api/v1/repositories/{repository}.git/refs", kRead, kAtReplica, &Browse<ShowRefs>, kNoBody, 200, "prefix filter names details limit cursor"},
    {"GET",    "/api/v1/repositories/{repository}.git/tree", kRead, kAtReplica, &Browse<ShowTree>, kNoBody, 200, "rev path recursive last_commits details limit cursor"},
    {"GET",    "/api/v1/repositories/{repository}.git/file", kRead, kAtReplica, &Browse<SendFileContent>, kNoBody, 200, "rev path bytes lfs"},
    {"GET",    "/api/v1/repositories/{repository}.git/commits", kRead, kAtReplica, &Browse<ShowCommits>, kNoBody, 200, "rev path base author since_unix until_unix refs follow limit cursor"},
    {"GET",    "/api/v1/repositories/{repository}.git/diff", kRead, kAtReplica, &Browse<ShowDiff>, kNoBody, 200, "rev path base merge_base patches ignore_whitespace utf16 limit cursor"},
    {"GET",    "/api/v1/repositories/{repository}.git/blame", kRead, kAtReplica, &Browse<ShowBlame>, kNoBody, 200, "rev path ignore_revs limit cursor"},
    {"GET",    "/api/v1/repositories/{repository}.git/text", kRead, kAtReplica, &Browse<ShowText>, kNoBody, 200, "rev path bytes lfs"},
    {"GET",    "/api/v1/repositories/{repository}.git/markdown", kRead, kAtReplica, &Browse<ShowMarkdown>, kNoBody, 200, "rev path"},
    {"GET",    "/api/v1/repositories/{repository}.git/search", kRead, kAtReplica, &Browse<ShowSearch>, kNoBody, 200, "rev path q in regex match_case lines limit cursor"},
    {"GET",    "/api/v1/repositories/{repository}.git/merge-preview", kRead, kAtReplica, &Browse<ShowMergePreview>, kNoBody, 200, "rev base limit cursor"},
    {"GET",    "/api/v1/repositories/{repository}.git/archive", kRead, kAtReplica, &Browse<SendArchive>, kNoBody, 200, "rev path format lfs"},
    {"POST",   "/api/v1/repositories/{repository}.git/commits", kPush, kAtReplica, &PostCommit},
    {"POST",   "/api/v1/repositories/{repository}.git/merges", kPush, kAtReplica, &PostMerge},
    {"POST",   "/api/v1/repositories/{repository}.git/cherry-picks", kPush, kAtReplica, &PostCherryPick},
    {"POST",   "/api/v1/repositories/{repository}.git/reverts", kPush, kAtReplica, &PostRevert},
    {"POST",   "/api/v1/repositories/{repository}.git/patches", kPush, kAtReplica, &PostPatch},
    {"POST",   "/api/v1/repositories/{repository}.git/tags", kPush, kAtReplica, &PostTag},
    {"POST",   "/api/v1/repositories/{repository}.git/refs", kPush, kAtReplica, &PostRefs},
    {"GET",    "/api/v1/repositories/{repository}.git/lfs/files", kRead, kAtCurrentReplica, &ShowLfsFiles, kNoBody, 200, "missing limit cursor"},
    {"GET",    "/api/v1/repositories/{repository}.git/lfs/locks", kRead, kAtCurrentReplica, &ShowLfsLocks, kNoBody, 200, "limit cursor"},
    {"DELETE", "/api/v1/repositories/{repository}.git/lfs/locks", kPush, kAtReplica, &RemoveLfsLock, kNoBody, 200, "path"},
    {"GET",    "/api/v1/repositories/{repository}.git/lfs/without-pointers", kRead, kAtCurrentReplica, &ShowLfsFilesWithoutPointers},
    {"GET",    "/api/v1/repositories/{repository}.git/import", kPush, kAtCurrentReplica, &ShowImport, kNoBody, 200, "first"},
    {"PUT",    "/api/v1/repositories/{repository}.git/import", kPush, kAtReplica, &ChangeImport, kJson},
    {"POST",   "/api/v1/repositories/{repository}.git/purge/check", kRead, kAtCurrentReplica, &PostPurgeCheck, kJson},
    {"GET",    "/api/v1/repositories/{repository}.git/purged", kMaintain, kAtCurrentReplica, &ShowPurgeList},
    {"POST",   "/api/v1/repositories/{repository}.git/purged/lift", kMaintain, kAtReplica, &PostPurgeLift, kJson},
    {"POST",   "/api/v1/imports", kCreate, kAnywhere, &PostImport, kJson, 201},

    {"GET",    "/api/v1/repositories", kListRepositories, kAnywhere, &ListRepositories, kNoBody, 200, "prefix after limit"},
    {"POST",   "/api/v1/repositories", kCreate, kAnywhere, &PostRepository, kJson, 201},
    {"GET",    "/api/v1/repositories/{repository}.git/log", kRead, kAtReplica, &ShowLog, kNoBody, 200, "ref filter forced only_forced limit cursor"},
    {"GET",    "/api/v1/repositories/{repository}.git/changes", kRead, kAtReplica, &ShowChanges, kNoBody, 200, "consumer wait limit"},
    {"GET",    "/api/v1/repositories/{repository}.git/config", kRead, kAtCurrentReplica, &ListConfig, kNoBody, 200, "prefix"},
    {"PATCH",  "/api/v1/repositories/{repository}.git/config", kConfigure, kAtCurrentReplica, &ChangeConfig, kJson},
    {"GET",    "/api/v1/repositories/{repository}.git/consumers", kRead, kAtCurrentReplica, &ListConsumers},
    {"POST",   "/api/v1/repositories/{repository}.git/consumers", kConsume, kAtCurrentReplica, &CreateConsumer, kJson, 201},
    {"POST",   "/api/v1/repositories/{repository}.git/gc", kMaintain, kAtReplica, &JoinPacks, kJson},
    {"POST",   "/api/v1/repositories/{repository}.git/fsck", kMaintain, kAtReplica, &CheckObjects, kJson},
    {"POST",   "/api/v1/repositories/{repository}.git/purge", kMaintain, kAtReplica, &PurgeObjects, kJson},
    {"POST",   "/api/v1/repositories/{repository}.git/fork", kRead, kAtReplica, &PostFork, kNoBody, 201},
    {"POST",   "/api/v1/repositories/{repository}.git/rename", kDelete, kAtReplica, &PostRename, kJson},
    {"POST",   "/api/v1/repositories/{repository}.git/restore", kRestoreWithin, kHere, &RestoreFromArchive, kJson},
    {"POST",   "/api/v1/repositories/{repository}.git/archive", kRestore, kAtReplica, &RenewInArchive, kJson},
    {"PUT",    "/api/v1/repositories/{repository}.git/config/{variable}", kConfigure, kAtCurrentReplica, &SetConfig, kJson},
    {"POST",   "/api/v1/repositories/{repository}.git/consumers/{consumer}/ack", kConsume, kAtCurrentReplica, &Acknowledge, kJson},
    {"DELETE", "/api/v1/repositories/{repository}.git/consumers/{consumer}", kConsume, kAtCurrentReplica, &RemoveConsumer},
    {"GET",    "/api/v1/repositories/{repository}.git/transactions/{id}", kRead, kAtReplica, &ShowTransaction},
    {"GET",    "/api/v1/repositories/{repository}.git", kRead, kAtCurrentReplica, &ShowRepository, kNoBody, 200, "refs"},
    {"PATCH",  "/api/v1/repositories/{repository}.git", kConfigure, kAtCurrentReplica, &ChangeRepository, kJson},
    {"DELETE", "/api/v1/repositories/{repository}.git", kDelete, kAnywhere, &RemoveRepository, kNoBody, 200, "force without_archive"},

    {"GET",    "/api/v1/whoami", kShowOwn, kWithoutMajority, &ShowCaller},
    {"POST",   "/api/v1/session", kShowOwn, kHere, &CreateSession},
    {"DELETE", "/api/v1/session", kListRepositories, kHere, &DeleteSession},  // Also after the session has ended.
    {"GET",    "/api/v1/session/provider", kProbe, kHere, &BeginProviderSignIn, kNoBody, 200, "view"},
    {"GET",    "/api/v1/session/callback", kProbe, kHere, &FinishProviderSignIn, kNoBody, 200, kAnyParameter},  // OAuth lets a provider add its own.
    {"GET",    "/api/v1/users", kManageUsers, kWithoutMajority, &ListUsers},
    {"POST",   "/api/v1/users", kManageUsers, kHere, &CreateUser, kJson, 201},
    {"PATCH",  "/api/v1/users/{user}", kManageUsers, kHere, &ChangeUser, kJson},
    {"DELETE", "/api/v1/users/{user}", kManageUsers, kHere, &DeleteUser},
    {"GET",    "/api/v1/users/{user}/tokens", kManageCredentials, kWithoutMajority, &ListTokens},
    {"POST",   "/api/v1/users/{user}/tokens", kManageCredentials, kHere, &CreateToken, kJson, 201},
    {"DELETE", "/api/v1/users/{user}/tokens/{token}", kManageCredentials, kHere, &RevokeToken},
    {"GET",    "/api/v1/users/{user}/keys", kManageCredentials, kWithoutMajority, &ListKeys},
    {"POST",   "/api/v1/users/{user}/keys", kManageCredentials, kHere, &AddKey, kJson, 201},
    {"DELETE", "/api/v1/users/{user}/keys/{key}", kManageCredentials, kHere, &RemoveKey},
    {"GET",    "/api/v1/signing-keys", kManageUsers, kWithoutMajority, &ListSigningKeys},
    {"POST",   "/api/v1/signing-keys", kManageUsers, kHere, &AddSigningKey, kJson, 201},
    {"DELETE", "/api/v1/signing-keys/{key}", kManageUsers, kHere, &RemoveSigningKey},
    {"GET",    "/api/v1/groups", kManageUsers, kWithoutMajority, &ListGroups},
    {"POST",   "/api/v1/groups", kManageUsers, kHere, &CreateGroup, kJson, 201},
    {"DELETE", "/api/v1/groups/{group}", kManageUsers, kHere, &DeleteGroup},
    {"PUT",    "/api/v1/groups/{group}/members/{user}", kManageUsers, kHere, &AddMember},
    {"DELETE", "/api/v1/groups/{group}/members/{user}", kManageUsers, kHere, &RemoveMember},
    {"GET",    "/api/v1/grants", kShowOwn, kWithoutMajority, &ListGrants},
    {"PUT",    "/api/v1/grants", kGrant, kHere, &SetGrant, kJson},

    {"GET",    "/api/v1/events", kShowOwn, kHere, &ShowEvents, kNoBody, 200, "after scope limit wait"},

    {"GET",    "/api/v1/webhooks?repository={repository}", kShowSettings, kAtCurrentReplica, &ShowWebhookStates},
    {"GET",    "/api/v1/webhooks", kShowOwn, kWithoutMajority, &ListWebhooks, kNoBody, 200, "repository"},
    {"POST",   "/api/v1/webhooks", kManageWebhooks, kHere, &PostWebhook, kJson, 201},
    {"POST",   "/api/v1/webhooks/{webhook}/redeliver?repository={repository}", kManageWebhooks, kAtReplica, &PostRedelivery, kJson, 202},
    {"POST",   "/api/v1/webhooks/{webhook}/redeliver", kManageWebhooks, kHere, &PostRedelivery, kJson, 202, "repository"},
    {"POST",   "/api/v1/webhooks/{webhook}/skip?repository={repository}", kManageWebhooks, kAtReplica, &PostSkip},
    {"PATCH",  "/api/v1/webhooks/{webhook}", kManageWebhooks, kHere, &PatchWebhook, kJson},
    {"DELETE", "/api/v1/webhooks/{webhook}", kManageWebhooks, kHere, &DeleteWebhook},

    {"GET",    "/api/v1/hooks", kReadScripts, kWithoutMajority, &ListScripts},
    {"GET",    "/api/v1/hooks/{event}", kReadScripts, kWithoutMajority, &ShowScript, kNoBody, 200, "scope"},
    {"PUT",    "/api/v1/hooks/{event}", kSetScripts, kHere, &SetScript, kScript, 200, "scope"},
    {"DELETE", "/api/v1/hooks/{event}", kSetScripts, kHere, &RemoveScript, kNoBody, 200, "scope"},

    {"GET",    "/api/v1/mirrors", kShowOwn, kWithoutMajority, &ListMirrors, kNoBody, 200, "scope"},
    {"POST",   "/api/v1/mirrors?repository={repository}", kManageMirrors, kAtReplica, &PostMirror, kJson, 201},
    {"POST",   "/api/v1/mirrors/{mirror}/sync?repository={repository}", kManageMirrors, kAtReplica, &SyncMirror, kJson},
    {"PATCH",  "/api/v1/mirrors/{mirror}?repository={repository}", kManageMirrors, kAtReplica, &PatchMirror, kJson},
    {"DELETE", "/api/v1/mirrors/{mirror}?repository={repository}", kManageMirrors, kAtReplica, &DeleteMirror},

    {"GET",    "/api/v1/rules", kShowOwn, kWithoutMajority, &ListPrefixRules, kNoBody, 200, "scope prefix"},
    {"PATCH",  "/api/v1/rules", kManageRules, kHere, &ChangePrefixRules, kJson, 200, "scope"},

    {"GET",    "/api/v1/quotas", kShowCluster, kHere, &ListQuotas},
    {"PUT",    "/api/v1/quotas", kManageCluster, kHere, &PutQuota, kJson, 200, "scope"},
    {"DELETE", "/api/v1/quotas", kManageCluster, kHere, &DeleteQuota, kNoBody, 200, "scope"},

    {"GET",    "/api/v1/lfs/bucket", kManageCluster, kWithoutMajority, &ShowLfsBucket},
    {"PATCH",  "/api/v1/lfs/bucket", kManageCluster, kHere, &ChangeLfsBucket, kJson},
    {"POST",   "/api/v1/lfs/bucket/adopt", kManageCluster, kHere, &AdoptLfsBucket},

    {"GET",    "/api/v1/gitlab/check", kManageCluster, kWithoutMajority, &CheckGitLab},

    {"GET",    "/api/v1/cluster", kShowCluster, kWithoutMajority, &ShowCluster, kNoBody, 200, "summary health mirrors after limit"},
    {"GET",    "/api/v1/cluster/top", kManageCluster, kWithoutMajority, &ShowUsage},
    {"POST",   "/api/v1/cluster/init", kProbe, kWithoutMajority, &ReportInitialized},
    {"POST",   "/api/v1/cluster/leader", kManageCluster, kWithoutMajority, &TransferLeadership, kJson},
    {"POST",   "/api/v1/cluster/move", kManageCluster, kWithoutMajority, &MoveReplica, kJson, 202},
    {"PUT",    "/api/v1/cluster/replicas", kManageCluster, kWithoutMajority, &SetReplicas, kJson, 202},
    {"GET",    "/api/v1/cluster/room", kManageCluster, kWithoutMajority, &ShowRoom, kNoBody, 200, "without replicas"},
    {"POST",   "/api/v1/cluster/finalize", kManageCluster, kWithoutMajority, &Finalize},
    {"GET",    "/api/v1/cluster/recovery", kManageCluster, kWithoutMajority, &ShowRecovery},
    {"POST",   "/api/v1/cluster/recovery", kManageCluster, kWithoutMajority, &BeginRecovery, kJson, 202},
    {"GET",    "/api/v1/cluster/recovery/result", kManageCluster, kWithoutMajority, &ShowRecoveryResult},
    {"GET",    "/api/v1/cluster/nodes/{node}", kManageCluster, kWithoutMajority, &ShowNode},
    {"DELETE", "/api/v1/cluster/nodes/{node}", kManageCluster, kWithoutMajority, &ChangeNode<&cluster::ClusterAdmin::RemoveNode>, kNoBody, 202},
    {"POST",   "/api/v1/cluster/nodes/{node}/keep", kManageCluster, kWithoutMajority, &ChangeNode<&cluster::ClusterAdmin::KeepNode>, kNoBody, 202},
    {"POST",   "/api/v1/cluster/nodes/{node}/drain", kManageCluster, kWithoutMajority, &ChangeNode<&cluster::ClusterAdmin::DrainNode>, kNoBody, 202},
    {"DELETE", "/api/v1/cluster/nodes/{node}/drain", kManageCluster, kWithoutMajority, &ChangeNode<&cluster::ClusterAdmin::EndDrain>, kNoBody, 202},
    {"POST",   "/api/v1/cluster/nodes/{node}/replace", kManageCluster, kWithoutMajority, &ChangeNode<&cluster::ClusterAdmin::ReplaceNode>, kNoBody, 202},
    {"POST",   "/api/v1/cluster/nodes/{node}/discard", kManageCluster, kWithoutMajority, &DiscardKept, kNoBody, 202},
  };
  // clang-format on
  return kRoutes;
}

}  // namespace quorate::http
