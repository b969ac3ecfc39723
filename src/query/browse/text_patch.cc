#include "query/browse/text_patch.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "query/files/blob.h"
#include "query/files/patch.h"

namespace quorate::query {
namespace {

constexpr std::size_t kShownPatchBytesMax = 1 << 20;

PatchOptions PatchOptionsOf(const TextPatcher& patcher) {
  using Whitespace = PatchOptions::Whitespace;
  return {.whitespace = patcher.ignores_whitespace ? Whitespace::kIgnored : Whitespace::kCounts,
          .text_bytes_max = kShownPatchBytesMax};
}

TextPatch TextPatchOf(const Patch& patch) {
  TextPatch shown{.binary = patch.binary && !patch.too_large,
                  .too_large = patch.too_large || patch.text.size() > kShownPatchBytesMax,
                  .added = patch.added,
                  .removed = patch.removed};
  shown.text = shown.binary || shown.too_large ? "" : patch.text;
  return shown;
}

Result<std::uint64_t> SizeOfVersion(Repo& repo, const FileVersion& version) {
  return version.mode == 0 ? 0 : QUORATE_TRY(repo.ReadInfo(version.id)).size;
}

// Looks at the first `bytes_max` bytes. Nothing: the version is binary.
Result<std::optional<Encoding>> EncodingOfVersion(Repo& repo, DeclaredEncodings& declared,
                                                  const FileVersion& version,
                                                  std::uint64_t bytes_max) {
  const std::uint64_t size = QUORATE_TRY(SizeOfVersion(repo, version));
  if (size == 0) {
    return std::optional(Encoding());
  }
  const MemoryCharge paid = QUORATE_TRY(repo.Charge(std::min(size, bytes_max)));
  const std::string start = QUORATE_TRY(ReadBlobStart(repo, version.id, bytes_max));
  const std::string label = IsPlainUtf8(start) ? "" : QUORATE_TRY(declared.Find(version.path));
  QUORATE_TRY(repo.host().Pace());
  return FindEncoding(start, label, size > bytes_max);
}

Result<bool> IsMarkedAsBinary(Attributes& attributes, const Change& change) {
  for (const FileVersion* const version : {&change.before, &change.after}) {
    if (QUORATE_TRY(attributes.Find(version->path, "diff")).state == Attribute::State::kUnset) {
      return true;
    }
  }
  return false;
}

// Looks only at the beginnings, and at no second version if the first is binary.
Result<bool> IsTextWithUtf16(TextPatcher& patcher, const Change& change) {
  constexpr std::uint64_t kLookedAt = 8 << 10;
  if (!patcher.decodes_utf16 || QUORATE_TRY(IsMarkedAsBinary(patcher.attributes, change))) {
    return false;
  }
  const std::optional<Encoding> before = QUORATE_TRY(
      EncodingOfVersion(patcher.repo, patcher.declared_before, change.before, kLookedAt));
  if (!before) {
    return false;
  }
  const std::optional<Encoding> after =
      QUORATE_TRY(EncodingOfVersion(patcher.repo, patcher.declared_after, change.after, kLookedAt));
  return after && (before->is_utf16() || after->is_utf16());
}

// Returns the whole text with its byte order mark, and sets `encoding`.
Result<std::string> DecodeVersion(Repo& repo, DeclaredEncodings& declared,
                                  const FileVersion& version, const MemoryCharge& paid,
                                  Encoding& encoding) {
  if (version.mode == 0) {
    return std::string();
  }
  const objects::SharedObject blob = QUORATE_TRY(repo.Read(version.id, ObjectType::kBlob, paid));
  encoding =
      FindEncoding(blob.content, QUORATE_TRY(declared.Find(version.path))).value_or(Encoding());
  return Decoder(encoding).Decode(blob.content);
}

// The bytes of UTF-16 cannot be split into lines, so the versions are decoded first.
Result<TextPatch> CompareDecodedVersions(TextPatcher& patcher, const Change& change) {
  constexpr std::uint64_t kBothBytesMax = 4 << 20;
  Repo& repo = patcher.repo;
  const std::uint64_t bytes = QUORATE_TRY(SizeOfVersion(repo, change.before)) +
                              QUORATE_TRY(SizeOfVersion(repo, change.after));
  if (bytes > kBothBytesMax) {
    return TextPatch{.too_large = true};
  }
  const MemoryCharge paid = QUORATE_TRY(repo.Charge(kDecodingMemoryFactor * bytes));
  Encoding of_before;
  Encoding of_after;
  const std::string before =
      QUORATE_TRY(DecodeVersion(repo, patcher.declared_before, change.before, paid, of_before));
  const std::string after =
      QUORATE_TRY(DecodeVersion(repo, patcher.declared_after, change.after, paid, of_after));
  TextPatch shown =
      TextPatchOf(QUORATE_TRY(CompareTexts(repo, before, after, PatchOptionsOf(patcher))));
  shown.before = std::move(of_before);
  shown.after = std::move(of_after);
  return shown;
}

// Git quotes the old version in the header of a hunk, perhaps up to the middle of a letter.
void DecodePatchLines(TextPatch& patch) {
  Decoder before(patch.before);
  Decoder after(patch.after);
  std::string text;
  std::string_view rest = patch.text;
  for (std::size_t index = 0; !rest.empty(); ++index) {
    const std::string_view line = TakeLine(rest);
    const bool is_header = line.starts_with('@');
    Decoder& decoder = is_header || line.starts_with('-') ? before : after;
    const std::string_view mark = line.substr(0, 1);
    const std::string decoded = decoder.Decode(line.substr(mark.size()), /*is_cut=*/is_header);
    if (decoded != line.substr(mark.size())) {
      patch.converted_lines.push_back(index);
    }
    text.append(mark).append(decoded).append("\n");
  }
  patch.text = std::move(text);
}

// Other encodings are compared as bytes, so the lines and their counts are those of Git.
Result<TextPatch> MakePatchOfPart(TextPatcher& patcher, const Change& change) {
  constexpr std::uint64_t kLookedAt = 8 << 20;  // A larger part would need a process.
  Repo& repo = patcher.repo;
  Patch of_bytes =
      QUORATE_TRY(MakePatch(repo, patcher.attributes, change, PatchOptionsOf(patcher)));
  // The attribute `diff` makes even a file with NUL bytes a text.
  const bool may_be_utf16 = !of_bytes.too_large && (of_bytes.binary || LooksBinary(of_bytes.text));
  TextPatch patch = TextPatchOf(std::exchange(of_bytes, {}));
  if (may_be_utf16 && QUORATE_TRY(IsTextWithUtf16(patcher, change))) {
    return CompareDecodedVersions(patcher, change);
  }
  if (IsPlainAscii(patch.text)) {
    return patch;
  }
  const std::optional<Encoding> before =
      QUORATE_TRY(EncodingOfVersion(repo, patcher.declared_before, change.before, kLookedAt));
  const std::optional<Encoding> after =
      QUORATE_TRY(EncodingOfVersion(repo, patcher.declared_after, change.after, kLookedAt));
  patch.before = before && !before->is_utf16() ? *before : Encoding();
  patch.after = after && !after->is_utf16() ? *after : Encoding();
  DecodePatchLines(patch);
  return patch;
}

// Joins the deletion and the addition that stand for a change of the type.
TextPatch JoinTextPatches(TextPatch deletion, const TextPatch& addition) {
  const auto lines = static_cast<std::size_t>(std::ranges::count(deletion.text, '\n'));
  for (const std::size_t index : addition.converted_lines) {
    deletion.converted_lines.push_back(lines + index);
  }
  deletion.text += addition.text;
  deletion.binary = deletion.binary || addition.binary;
  deletion.too_large = !deletion.binary && (deletion.too_large || addition.too_large);
  deletion.added = addition.added;
  deletion.after = addition.after;
  if (deletion.binary || deletion.too_large) {
    deletion.text.clear();
    deletion.converted_lines.clear();
  }
  return deletion;
}

}  // namespace

Result<TextPatch> TextPatcher::Make(const Change& change) {
  const std::vector<Change> parts = SplitTypeChange(change);
  TextPatch first = QUORATE_TRY(MakePatchOfPart(*this, parts.front()));
  if (parts.size() == 1) {
    return first;
  }
  const TextPatch second = QUORATE_TRY(MakePatchOfPart(*this, parts.back()));
  return JoinTextPatches(std::move(first), second);
}

}  // namespace quorate::query
