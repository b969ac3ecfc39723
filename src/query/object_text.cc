#include "query/object_text.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <utility>

#include "git/object/parsed_object.h"

namespace quorate::query {
namespace {

constexpr std::string_view kBlanks = " \t\r\n";

std::string_view TakeWord(std::string_view& text) {
  text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
  const std::string_view word = text.substr(0, text.find_first_of(kBlanks));
  text.remove_prefix(word.size());
  return word;
}

// "NAME <EMAIL> SECONDS ZONE"
Person ParsePerson(std::string_view line, const Mailmap* mailmap) {
  const bool has_email = line.find('>', line.find('<')) != std::string_view::npos;
  const std::string_view name = TakeLine(line, '<');
  Person person{.name = std::string(name.substr(0, name.size() - (name.ends_with(' ') ? 1 : 0)))};
  if (!has_email) {
    return person;
  }
  person.email = TakeLine(line, '>');
  if (mailmap != nullptr) {
    mailmap->Apply(person.name, person.email);
  }
  if (const std::string_view digits = TakeWord(line); !digits.empty()) {
    std::int64_t seconds = 0;
    const auto [end, failed] =
        std::from_chars(digits.data(), digits.data() + digits.size(), seconds);
    const bool is_number = failed == std::errc() && end == digits.data() + digits.size();
    person.date = is_number ? seconds : std::numeric_limits<std::int64_t>::max();
  }
  const std::string_view zone = TakeWord(line);
  person.timezone = TakeWord(line).empty() ? zone : "";
  return person;
}

std::string_view TakeHeaderValue(std::string_view& headers) {
  const std::string_view line = TakeLine(headers);
  return line.substr(line.find(' ') + 1);
}

bool IsSignatureHeader(std::string_view key) {
  return key == "gpgsig" || key == "gpgsig-sha256";
}

}  // namespace

SignatureKind KindOfSignature(std::string_view signature) {
  const std::string_view line = TakeLine(signature);
  if (line == "-----BEGIN PGP SIGNATURE-----" || line == "-----BEGIN PGP MESSAGE-----") {
    return SignatureKind::kPgp;
  }
  if (line == "-----BEGIN SIGNED MESSAGE-----") {
    return SignatureKind::kX509;
  }
  return line == "-----BEGIN SSH SIGNATURE-----" ? SignatureKind::kSsh : SignatureKind::kNone;
}

Result<CommitText> ReadCommit(Repo& repo, const ObjectId& id, const Mailmap* mailmap) {
  CommitText commit{.id = id, .object = QUORATE_TRY(repo.Read(id, ObjectType::kCommit))};
  const std::string_view content = commit.object.content;
  const git::ParsedCommit parsed = QUORATE_TRY(git::ParseCommit(repo.format(), content));
  // Later headers may also be named "tree" or "parent", and mean nothing to Git.
  std::string_view links = content.substr(0, content.size() - parsed.rest.size());
  commit.tree = TakeHeaderValue(links);
  while (!links.empty()) {
    commit.parents.push_back(TakeHeaderValue(links));
  }
  commit.encoding = parsed.Encoding();
  commit.message = parsed.rest;
  bool is_signed = false;
  for (std::string_view value = TakeLine(commit.message); !value.empty();
       value = TakeLine(commit.message)) {
    const std::string_view key = TakeLine(value, ' ');
    if (key == "author" || key == "committer") {
      (key == "author" ? commit.author : commit.committer) = ParsePerson(value, mailmap);
    } else if (IsSignatureHeader(key) && !std::exchange(is_signed, true)) {
      commit.signature = KindOfSignature(value);
    }
  }
  return commit;
}

Result<TagText> ReadTag(Repo& repo, const ObjectId& id, const Mailmap* mailmap) {
  TagText tag{.object = QUORATE_TRY(repo.Read(id, ObjectType::kTag))};
  tag.message = tag.object.content;
  for (std::string_view line = TakeLine(tag.message); !line.empty(); line = TakeLine(tag.message)) {
    if (!tag.tagger && git::TakePrefix(line, "tagger ")) {
      tag.tagger = ParsePerson(line, mailmap);
    }
  }
  return tag;
}

Signed SplitSignedCommit(std::string_view content) {
  Signed parts;
  int signatures = 0;
  bool in_signature = false;
  while (!content.empty() && !content.starts_with('\n')) {
    const std::string_view line = TakeLine(content);
    std::string_view value = line;
    const std::string_view key = TakeLine(value, ' ');
    signatures += IsSignatureHeader(key) ? 1 : 0;
    in_signature = IsSignatureHeader(key) || (in_signature && key.empty());
    if (!in_signature) {
      parts.text.append(line).append("\n");
    } else if (signatures == 1) {
      parts.signature.append(key.empty() ? "\n" : "").append(value);
    }
  }
  parts.text += content;
  return parts;
}

Signed SplitSignedTag(std::string_view content) {
  const std::size_t begin = content.find("-----BEGIN");
  if (begin == 0 || begin == std::string_view::npos) {
    return {.signature = "", .text = std::string(content)};
  }
  const std::size_t size = content.size() - begin - (content.ends_with('\n') ? 1 : 0);
  return {.signature = std::string(content.substr(begin, size)),
          .text = std::string(content.substr(0, begin))};
}

std::string SubjectOf(std::string_view message) {
  std::string subject;
  while (!message.empty()) {
    std::string_view line = TakeLine(message);
    line = line.substr(0, line.find_last_not_of(kBlanks) + 1);
    if (line.empty() && !subject.empty()) {
      break;
    }
    subject.append(subject.empty() ? "" : " ").append(line);
  }
  return subject;
}

}  // namespace quorate::query
