// Mailmap: the proper names and addresses of people, as in gitmailmap(5).
#pragma once

#include <absl/container/flat_hash_map.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "query/common/repo.h"

namespace quorate::query {

// Immutable.
class Mailmap {
 public:
  // `blob` is the id of `text`.
  Mailmap(std::string_view text, std::optional<ObjectId> blob);

  // The file .mailmap in HEAD. Empty if there is none, or if it is larger than 1 MiB.
  static Result<std::shared_ptr<const Mailmap>> Of(Repo& repo);

  void Apply(std::string& name, std::string& email) const;
  const std::optional<ObjectId>& blob() const { return blob_; }

 private:
  struct Proper {
    std::optional<std::string> name;
    std::optional<std::string> email;
  };

  void AddLine(std::string_view line);

  const std::optional<ObjectId> blob_;
  // By the address and the name in commits, in lower case. The name may be empty.
  absl::flat_hash_map<std::pair<std::string, std::string>, Proper> people_;
};

// Lets a process use the same file.
Status UseMailmap(Repo& repo, GitCommand& command);

}  // namespace quorate::query
