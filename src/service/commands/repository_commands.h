// Creates and deletes repositories, and sets their default branch. Each call authorizes its caller,
// fails like the function of cluster::Node that it uses, and blocks.
#pragma once

#include <string>

#include "base/result.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

Result<RepositoryHandle> CreateRepository(const Services& services, const RequestContext& context,
                                          cluster::CreateRepositoryOptions options);

// The defaults that the creation of a repository has named.
struct NamedDefaults {
  bool branch = false;  // kInitialBranch
  bool format = false;  // SHA-1
};
// After that creation: they stay, whatever the first push has. The repository exists by then, so a failure is
// kOutcomeUnknown.
Status KeepNamedDefaults(const Services& services, const RequestContext& context,
                         cluster::Repository& repository, NamedDefaults named);

struct DeletionOptions {
  cluster::WithoutMajority without_majority = cluster::WithoutMajority::kRefuse;
  bool without_archive = false;  // Its last pushes may then be lost.
};
// Both options are for administrators.
Status DeleteRepository(const Services& services, const RequestContext& context,
                        const std::string& name, const DeletionOptions& options);

// `branch` is a short or a full name. kNotFound: the repository has branches, but not this one.
Status SetDefaultBranch(const Services& services, const RequestContext& context,
                        cluster::Repository& repository, const std::string& branch);

}  // namespace quorate::service
