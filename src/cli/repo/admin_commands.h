// The commands `quorate repo ...`. They call the admin API of a running
// server.
//
// Each prints its result on standard output, or returns the error.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

struct RepoCreateArguments {
  std::string name;
  std::string object_format;
  std::string default_branch;
  std::int64_t replicas = 0;  // 0: the default of the cluster.
  bool reuses_name = false;
};

Status RepoCreate(ApiClient& client, const RepoCreateArguments& arguments);
// Changes the default branch, and then the description. An empty one stays as it is.
Status RepoSet(ApiClient& client, const std::string& name, const std::string& default_branch,
               const std::string& description);
Status RepoList(ApiClient& client, const std::string& prefix, bool json);
Status RepoInfo(ApiClient& client, const std::string& name, bool json);
Status RepoDelete(ApiClient& client, const std::string& name, bool force, bool without_archive);

struct RepoLogArguments {
  std::string name;
  std::string ref;  // Empty: all references.
  std::int64_t limit = 50;
  bool json = false;
};
Status RepoLog(ApiClient& client, const RepoLogArguments& arguments);

struct RepoTransactionArguments {
  std::string name;
  std::string id;  // 32 hexadecimal digits.
  bool json = false;
};
// Prints the outcome of a transaction. An unknown transaction is an outcome too, and not an error.
Status RepoTransaction(ApiClient& client, const RepoTransactionArguments& arguments);

}  // namespace quorate::cli
