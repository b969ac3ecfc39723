// Reads the bodies of the routes that write (docs/openapi.yaml). All errors are kInvalidArgument.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "git/object/object_id.h"
#include "git/protocol/push_request.h"
#include "http/common/json_request.h"
#include "http/common/request.h"
#include "query/write/new_objects.h"
#include "service/write/branch_changes.h"
#include "service/write/branch_write.h"

namespace quorate::http {

// What a body may leave out.
struct WriteDefaults {
  git::ObjectFormat format;
  query::Identity author;  // The caller, now.
};

WriteDefaults DefaultsOfWrite(const Request& request);
// Reads the members "message", "author" and "committer". Without `usual_message` the first is required.
Result<service::CommitWords> WordsIn(const JsonRequest& body, const WriteDefaults& defaults,
                                     std::optional<std::string> usual_message);

template <class Change>
struct BranchRequest {
  service::BranchWrite write;  // With its branch and old value.
  Change change;
};

Result<BranchRequest<service::FilesCommit>> ParseCommitRequest(const std::string& body,
                                                               const WriteDefaults& defaults);
Result<BranchRequest<service::BranchMerge>> ParseMergeRequest(const std::string& body,
                                                              const WriteDefaults& defaults);
Result<BranchRequest<service::CommitReplay>> ParseCherryPickRequest(const std::string& body,
                                                                    const WriteDefaults& defaults);
Result<BranchRequest<service::CommitReplay>> ParseRevertRequest(const std::string& body,
                                                                const WriteDefaults& defaults);
Result<BranchRequest<service::BranchPatch>> ParsePatchRequest(const std::string& body,
                                                              const WriteDefaults& defaults);
Result<BranchRequest<service::AnnotatedTag>> ParseTagRequest(const std::string& body,
                                                             const WriteDefaults& defaults);
Result<std::vector<git::PushCommand>> ParseRefsRequest(const std::string& body,
                                                       git::ObjectFormat format);

}  // namespace quorate::http
