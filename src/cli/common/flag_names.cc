#include "cli/common/flag_names.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <utility>

#include "base/shell_word.h"

namespace quorate::cli {
namespace {

struct FlagOfField {
  std::string_view field;
  std::string_view flag;
  std::string_view argument{};  // Follows the flag in a whole command.
};

// A field with a value precedes the same field without one.
constexpr auto kFlagsOfFields = std::to_array<FlagOfField>({
    {R"("approximate")", "--approximate"},
    {R"("archive")", "--archive"},
    {R"("authorization": null)", "--no-authorization"},
    {R"("authorization")", "--authorization-file", " FILE"},
    {R"("credential": null)", "--no-credential"},
    {R"("credential")", "--credential-file", " FILE"},
    {R"("force")", "--force"},
    {R"("histories")", "--history NODE"},
    {R"("host_key")", "--host-key", " host-keys"},
    {R"("lfs": false)", "--no-lfs"},
    {R"("lsn")", "--lsn"},
    {R"("object_format")", "--object-format"},
    {R"("on_refusal": "skip")", "--on-refusal skip"},
    {R"("private_key")", "--private-key", " FILE"},
    {R"("refs")", "--refs"},
    {R"("reuse_name")", "--reuse-name"},
    {R"("until_unix_micros")", "--until"},
    {R"("url")", "--url", " URL"},
    {R"("without_archive")", "--without-archive"},
});

// A phrase counts only at the beginning of a word, so the name of a reference that contains it stays.
std::size_t FindPhrase(const std::string& text, std::string_view phrase, std::size_t from) {
  std::size_t at = text.find(phrase, from);
  while (at != std::string::npos && at > 0 && text[at - 1] != ' ') {
    at = text.find(phrase, at + 1);
  }
  return at;
}

void ReplacePhrase(std::string& text, std::string_view phrase, std::string_view words) {
  for (std::size_t at = FindPhrase(text, phrase, 0); at != std::string::npos;
       at = FindPhrase(text, phrase, at + words.size())) {
    text.replace(at, phrase.size(), words);
  }
}

// Takes the field at the beginning of `text`, and returns it as an option of a command.
std::optional<std::string> TakeOption(std::string_view& text) {
  if (constexpr std::string_view kUrl = R"("url": ")"; text.starts_with(kUrl)) {
    const std::size_t end = text.rfind('"', text.find(' ', kUrl.size()));
    const std::string_view url = text.substr(kUrl.size(), std::max(end, kUrl.size()) - kUrl.size());
    text.remove_prefix(end + 1);
    return "--url " + ShellWord(url);
  }
  for (const FlagOfField& one : kFlagsOfFields) {
    if (text.starts_with(one.field)) {
      text.remove_prefix(one.field.size());
      return fmt::format("{}{}", one.flag, one.argument);
    }
  }
  return std::nullopt;
}

// Replaces `set "a"` and `set "a" and "b"`, and the advice to adopt.
void NameSetCommand(std::string& text, std::string_view command) {
  constexpr std::string_view kSet = "set ";
  constexpr std::string_view kAnd = " and ";
  for (std::size_t at = FindPhrase(text, kSet, 0); at != std::string::npos;
       at = FindPhrase(text, kSet, at + 1)) {
    std::string_view rest = std::string_view(text).substr(at + kSet.size());
    std::optional<std::string> options = TakeOption(rest);
    if (!options) {
      continue;
    }
    if (rest.starts_with(kAnd)) {
      std::string_view further = rest.substr(kAnd.size());
      if (const std::optional<std::string> second = TakeOption(further)) {
        *options += " " + *second;
        rest = further;
      }
    }
    const std::string words = fmt::format("run `{} {}`", command, *options);
    text.replace(at, text.size() - rest.size() - at, words);
    at += words.size() - 1;
  }
  ReplacePhrase(text, "adopt it to resume it", fmt::format("`{} --adopt` resumes it", command));
}

}  // namespace

std::string NameFlags(std::string text) {
  for (const FlagOfField& one : kFlagsOfFields) {
    ReplacePhrase(text, one.field, one.flag);
  }
  return text;
}

std::string NameMirrorCommands(std::string text, std::string_view repository,
                               std::string_view mirror) {
  const std::string names = fmt::format("{} {}", ShellWord(repository), mirror);
  NameSetCommand(text, "quorate mirror set " + names);
  ReplacePhrase(text, R"("force")", fmt::format("`quorate mirror sync {} --force`", names));
  ReplacePhrase(text, R"("public_key")",
                fmt::format("key from `quorate mirror list {} --json`", ShellWord(repository)));
  return NameFlags(std::move(text));
}

std::string NameWebhookCommands(std::string text, std::string_view repository,
                                std::string_view webhook) {
  NameSetCommand(text, "quorate webhook set " + ShellWord(webhook));
  ReplacePhrase(text, "skip this event",
                fmt::format("skip this event with `quorate webhook skip {} {}`", ShellWord(webhook),
                            ShellWord(repository)));
  return NameFlags(std::move(text));
}

}  // namespace quorate::cli
