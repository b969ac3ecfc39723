#include "service/fetch/ref_sections.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "txn/git_view.h"

namespace quorate::service {
namespace {

constexpr std::size_t kSectionRefs = 64;

Result<Sha256Digest> DigestOfConfig(const RepositoryView& view) {
  std::string text;
  QUORATE_TRY(view.snapshot.ForEachConfig(view.info.id, "", [&text](const git::ConfigEntry& entry) {
    for (const std::string& value : entry.values) {
      text += entry.name + '\0' + value + '\0';
    }
    return true;
  }));
  return text.empty() ? Sha256Digest() : Sha256(text);
}

}  // namespace

const git::GzipPart& AnswerPart::Compressed() const {
  std::call_once(compressing_, [this] { compressed_ = git::CompressPart(text_); });
  return compressed_;
}

class RefSections::Renderer {
 public:
  Renderer(const RepositoryView& view, const RefQuestion& question, const RefSections& former)
      : view_(view), question_(question), former_(former) {}

  Result<RefSections> Run() {
    next_.config_ = QUORATE_TRY(DigestOfConfig(view_));
    const auto& sections = former_.sections_;
    if (!QUORATE_TRY(FindChanges()) || next_.config_ != former_.config_ || sections.empty()) {
      QUORATE_TRY(RenderRange("", ""));
      return std::move(next_);
    }
    next_.sections_.reserve(sections.size() + 1);
    for (std::size_t i = 0; i < sections.size(); ++i) {
      if (changed_[i] || sections[i]->has_symref) {
        QUORATE_TRY(RenderRange(i == 0 ? "" : sections[i]->first,
                                i + 1 < sections.size() ? sections[i + 1]->first : ""));
      } else {
        next_.sections_.push_back(sections[i]);
      }
    }
    return std::move(next_);
  }

 private:
  struct Draft {
    std::string first;
    std::string text{};
    std::size_t refs = 0;
    bool has_symref = false;
  };

  // Returns whether the history leads back to the former answer, within fewer events than rendering is worth.
  Result<bool> FindChanges() {
    const std::optional<Anchor>& anchor = former_.anchor_;
    std::size_t events_left = kSectionRefs * (former_.sections_.size() + 1) / 2;
    changed_.resize(former_.sections_.size());
    bool continues = false;
    QUORATE_TRY(view_.snapshot.ForEachEvent(view_.info.id, [&](const txn::RefEvent& event) {
      if (!next_.anchor_) {
        next_.anchor_ = Anchor{event.lsn, event.transaction_id};
      }
      if (!anchor || event.lsn <= anchor->lsn) {
        continues =
            anchor && event.lsn == anchor->lsn && event.transaction_id == anchor->transaction_id;
        return false;
      }
      if (IsAsked(event.name) && !changed_.empty()) {
        changed_[SectionOf(former_, event.name)] = true;
      }
      return --events_left > 0;
    }));
    return continues;
  }

  // The last prefix that is not above `name`, or else the first.
  auto PrefixNear(std::string_view name) const {
    const auto& prefixes = question_.prefixes;
    return std::prev(std::upper_bound(std::next(prefixes.begin()), prefixes.end(), name));
  }
  bool IsAsked(std::string_view name) const {
    return name.starts_with(*PrefixNear(name)) && !question_.hidden.Hides(name);
  }

  static std::size_t SectionOf(const RefSections& of, std::string_view name) {
    const auto after =
        std::partition_point(std::next(of.sections_.begin()), of.sections_.end(),
                             [name](const auto& section) { return section->first <= name; });
    return static_cast<std::size_t>(after - of.sections_.begin()) - 1;
  }

  Status RenderRange(const std::string& first, const std::string& end) {
    std::vector<Draft> drafts;
    const auto add = [&](const git::AdvertisedRef& ref) {
      if (drafts.empty() || drafts.back().refs == kSectionRefs) {
        drafts.push_back({.first = drafts.empty() ? first : std::string(ref.name)});
      }
      question_.append(ref, drafts.back().text);
      drafts.back().refs += 1;
      drafts.back().has_symref = drafts.back().has_symref || !ref.symref_target.empty();
      return Ok();
    };
    for (auto prefix = PrefixNear(first);
         prefix != question_.prefixes.end() && (end.empty() || *prefix < end); ++prefix) {
      QUORATE_TRY(
          txn::ShowRefs(view_.snapshot, view_.info, {*prefix, first, end}, question_.hidden, add));
    }
    // A section that grows by single references must not shed a tiny section each time.
    if (drafts.size() > 1 && drafts.back().refs < kSectionRefs / 2) {
      Draft& before = drafts[drafts.size() - 2];
      before.text += drafts.back().text;
      before.has_symref = before.has_symref || drafts.back().has_symref;
      drafts.pop_back();
    }
    for (Draft& draft : drafts) {
      Append(std::move(draft));
    }
    return Ok();
  }

  // Keeps the former part if its text is the same.
  void Append(Draft draft) {
    std::shared_ptr<const AnswerPart> part;
    if (!former_.sections_.empty()) {
      part = former_.sections_[SectionOf(former_, draft.first)]->part;
    }
    if (part == nullptr || part->text() != draft.text) {
      draft.text.shrink_to_fit();
      part = std::make_shared<const AnswerPart>(std::move(draft.text));
    }
    next_.sections_.push_back(std::make_shared<const Section>(
        Section{std::move(draft.first), std::move(part), draft.has_symref}));
  }

  const RepositoryView& view_;
  const RefQuestion& question_;
  const RefSections& former_;
  std::vector<bool> changed_;  // For each former section.
  RefSections next_;
};

Result<RefSections> RefSections::Render(const RepositoryView& view, const RefQuestion& question,
                                        const RefSections& former) {
  return Renderer(view, question, former).Run();
}

AnswerParts RefSections::Parts() const {
  AnswerParts parts;
  parts.reserve(sections_.size() + 2);
  for (const auto& section : sections_) {
    if (!section->part->text().empty()) {
      parts.push_back(section->part);
    }
  }
  return parts;
}

}  // namespace quorate::service
