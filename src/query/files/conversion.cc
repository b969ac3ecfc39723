#include "query/files/conversion.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include <cstddef>
#include <utility>

#include "base/bytes.h"
#include "base/digest.h"
#include "base/to_utf8.h"

namespace quorate::query {
namespace {

// For `text`, and its former name `crlf`. Nothing: the attribute does not decide.
std::optional<Conversion::LineEnds> LineEndsBy(const Attribute& attribute) {
  if (attribute.state == Attribute::State::kUnset) {
    return Conversion::LineEnds::kKeep;
  }
  if (attribute.state == Attribute::State::kSet || attribute.value == "input") {
    return Conversion::LineEnds::kNormalize;
  }
  return attribute.value == "auto" ? std::optional(Conversion::LineEnds::kNormalizeInText)
                                   : std::nullopt;
}

// "utf16le" -> "UTF-16LE". Empty for UTF-8, which needs no conversion.
std::string CanonicalEncoding(const Attribute& attribute) {
  if (attribute.state == Attribute::State::kSet) {
    return "true";  // Git refuses it, and so does iconv.
  }
  std::string name = absl::AsciiStrToUpper(attribute.value);
  if (name.starts_with("UTF") && !name.starts_with("UTF-")) {
    name.insert(3, 1, '-');
  }
  return name == "UTF-8" ? "" : name == "LATIN-1" ? "ISO-8859-1" : name;
}

// An encoding that names the byte order forbids the mark, and one that does not needs it.
Status CheckByteOrderMark(std::string_view content, std::string_view encoding) {
  const bool is_wide = encoding.starts_with("UTF-32");
  if (!is_wide && !encoding.starts_with("UTF-16")) {
    return Ok();
  }
  const std::string padding(is_wide ? 2 : 0, '\0');
  const bool has_mark =
      content.starts_with(padding + "\xfe\xff") || content.starts_with("\xff\xfe" + padding);
  const std::string_view order = encoding.substr(6);
  if (has_mark ? order == "BE" || order == "LE" : order.empty()) {
    return Error(Code::kInvalidArgument,
                 fmt::format("working-tree-encoding={} {} a byte order mark", encoding,
                             has_mark ? "forbids" : "needs"));
  }
  return Ok();
}

Result<std::string> DecodeWorkingFile(std::string_view content, const std::string& encoding) {
  QUORATE_TRY(CheckByteOrderMark(content, encoding));
  std::optional<std::string> text =
      Transcode(content, encoding == "UTF-16LE-BOM" ? "UTF-16" : encoding, "UTF-8");
  // By default Git checks the way back only for this encoding.
  if (!text || (encoding == "SHIFT-JIS" && Transcode(*text, "UTF-8", encoding) != content)) {
    return Error(Code::kInvalidArgument,
                 fmt::format("the content cannot be converted from working-tree-encoding={}",
                             Printable(encoding)));
  }
  return *std::move(text);
}

Result<bool> NormalizesLineEnds(Conversion::LineEnds rule, std::string_view content,
                                const std::function<Result<bool>()>& had_crlf) {
  if (rule == Conversion::LineEnds::kKeep || !content.contains("\r\n")) {
    return false;
  }
  if (rule == Conversion::LineEnds::kNormalize) {
    return true;
  }
  CrlfTextDetector detector;
  detector.Feed(content);
  return detector.is_text_with_crlf() && !QUORATE_TRY(had_crlf());
}

// "$Id: anything on one line $" -> "$Id$"
std::string CollapseIds(std::string_view rest) {
  std::string collapsed;
  for (std::size_t at = 0; (at = rest.find("$Id:")) != std::string_view::npos;) {
    const std::size_t end = rest.find_first_of("$\n", at + 1);
    if (end == std::string_view::npos) {
      break;
    }
    collapsed += rest.substr(0, rest[end] == '$' ? at + 3 : end);
    collapsed += rest[end];
    rest.remove_prefix(end + 1);
  }
  collapsed += rest;
  return collapsed;
}

// git-lfs leaves an empty file and a pointer as they are.
Converted RunCleanFilter(const std::string& filter, std::string_view content) {
  if (filter != "lfs" || content.empty() || git::ParseLfsPointer(content)) {
    return {.blob = std::string(content)};
  }
  const git::LfsPointer file{.id = Sha256(content), .size = content.size()};
  return {.blob = git::LfsPointerText(file.id.ToHex(), file.size), .lfs_file = file};
}

}  // namespace

Conversion Conversion::Of(const Attributes::Values& values) {
  const auto find = [&values](std::string_view name) {
    const auto found = values.find(name);
    const Attribute one = found == values.end() ? Attribute() : found->second;
    return one.state == Attribute::State::kValue ? one : Attribute{.state = one.state};
  };
  const std::string eol = find("eol").value;
  const LineEnds by_eol = eol == "lf" || eol == "crlf" ? LineEnds::kNormalize : LineEnds::kKeep;
  return {.filter = find("filter").value,
          .encoding = CanonicalEncoding(find("working-tree-encoding")),
          .line_ends = LineEndsBy(find("text")).value_or(LineEndsBy(find("crlf")).value_or(by_eol)),
          .collapses_ids = find("ident").state == Attribute::State::kSet};
}

void CrlfTextDetector::Feed(std::string_view bytes) {
  constexpr std::string_view kUsualControls = "\b\t\f\x1b";
  for (const char c : bytes) {
    const bool follows_cr = std::exchange(last_, c) == '\r';
    has_crlf_ = has_crlf_ || (follows_cr && c == '\n');
    is_binary_ = is_binary_ || c == '\0' || (follows_cr && c != '\n');
    if (c != '\r' && c != '\n') {
      const bool is_control =
          absl::ascii_iscntrl(static_cast<unsigned char>(c)) && !kUsualControls.contains(c);
      ++(is_control ? controls_ : printable_);
    }
  }
}

bool CrlfTextDetector::is_text_with_crlf() const {
  const std::uint64_t end_marks = last_ == '\x1a' ? 1 : 0;  // Of DOS.
  return has_crlf_ && !is_binary_ && last_ != '\r' && controls_ - end_marks <= printable_ / 128;
}

Result<Converted> ConvertForBlob(const Conversion& conversion, std::string_view content,
                                 const std::function<Result<bool>()>& had_crlf) {
  Converted converted = RunCleanFilter(conversion.filter, content);
  std::string& blob = converted.blob;
  if (!conversion.encoding.empty() && !blob.empty()) {
    blob = QUORATE_TRY(DecodeWorkingFile(blob, conversion.encoding));
  }
  if (QUORATE_TRY(NormalizesLineEnds(conversion.line_ends, blob, had_crlf))) {
    blob = absl::StrReplaceAll(blob, {{"\r\n", "\n"}});
  }
  if (conversion.collapses_ids) {
    blob = CollapseIds(blob);
  }
  return converted;
}

}  // namespace quorate::query
