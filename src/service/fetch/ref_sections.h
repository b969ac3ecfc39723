// RefSections: the rendered references of a repository, in sections of about 64.
//
// A newer snapshot renders only the sections with a reference that has changed, as the repository's
// history tells. So an answer costs by what has changed, and changes of hidden references cost nothing.
//
// Immutable; safe from any thread. Render() blocks, because it reads the snapshot.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "base/result.h"
#include "git/pack/gzip_parts.h"
#include "git/protocol/protocol.h"
#include "git/rules/hidden_refs.h"
#include "service/read_repository.h"

namespace quorate::service {

// A part of an answer, which the answers of several versions share.
class AnswerPart {
 public:
  explicit AnswerPart(std::string text) : text_(std::move(text)) {}

  const std::string& text() const { return text_; }
  // The first call compresses the text.
  const git::GzipPart& Compressed() const;

 private:
  const std::string text_;
  mutable std::once_flag compressing_;
  mutable git::GzipPart compressed_;
};
using AnswerParts = std::vector<std::shared_ptr<const AnswerPart>>;

// Which references are rendered, and how. It may depend on the repository's configuration, but on nothing else that changes.
struct RefQuestion {
  std::vector<std::string> prefixes{""};  // Sorted and disjoint.
  git::HiddenRefs hidden{};
  std::function<void(const git::AdvertisedRef& ref, std::string& out)> append{};
};

class RefSections {
 public:
  // `former` is empty, or answers the same question in any other snapshot.
  static Result<RefSections> Render(const RepositoryView& view, const RefQuestion& question,
                                    const RefSections& former);

  // In the order of names. None is empty. An unchanged one is the same object as in `former`.
  AnswerParts Parts() const;
  // The memory that it takes besides the text.
  std::size_t overhead() const { return sections_.size() * 320; }
  const Sha256Digest& config_digest() const { return config_; }

 private:
  class Renderer;
  struct Section {
    std::string
        first;  // It has the names from this one up to the next section. The first has all lower ones too.
    std::shared_ptr<const AnswerPart> part;
    bool has_symref = false;  // Then it may change when any other reference does.
  };
  // The newest event of the history. Another history has another transaction there.
  struct Anchor {
    Lsn lsn;
    std::string transaction_id;
  };

  std::vector<std::shared_ptr<const Section>> sections_;
  std::optional<Anchor> anchor_;
  Sha256Digest config_;
};

}  // namespace quorate::service
