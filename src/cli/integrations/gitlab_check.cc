#include "cli/integrations/gitlab_check.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdio>
#include <map>
#include <string>
#include <vector>

#include "cli/common/terminal.h"

namespace quorate::cli {
namespace {

// The nodes that have the same text.
using NodesByText = std::map<std::string, std::vector<std::string>>;

std::string NameNodes(const std::vector<std::string>& ids) {
  return fmt::format("{} {}", ids.size() == 1 ? "node" : "nodes", fmt::join(ids, ", "));
}

std::vector<std::string> OwnProblemsOf(const Json& node, bool has_others) {
  std::vector<std::string> problems = node.value("problems", std::vector<std::string>());
  if (has_others && node.value("settings", Json()).is_object() && !node.value("listens", false)) {
    problems.emplace_back("gitlab.listen is not set, so other nodes cannot pass calls on to here");
  }
  return problems;
}

std::string DescribeDifference(const std::string& key, const NodesByText& values) {
  std::vector<std::string> parts;
  for (const auto& [value, ids] : values) {
    parts.push_back(fmt::format("{} on {}", value.empty() ? "not set" : value, NameNodes(ids)));
  }
  return fmt::format("gitlab.{} differs: {}. Make it equal, and restart the nodes that you change",
                     key, fmt::join(parts, "; "));
}

void PrintAnsweredNodes(const Json& answer) {
  for (const Json& node : answer.value("nodes", Json::array())) {
    if (!node.value("gitlab_version", Json()).is_null()) {
      Print("node {}: GitLab {} accepts the secret{}\n", Text(node, "id"),
            Text(node, "gitlab_version"),
            node.value("clock_ahead_seconds", Json()).is_null()
                ? "; it sends no date, so the clocks were not compared"
                : "");
    }
  }
}

// A node that does not answer names no version.
void PrintKnownVersions(const Json& answer) {
  NodesByText texts;
  for (const Json& node : answer.value("nodes", Json::array())) {
    if (node.contains("newest_known_version")) {
      const std::string text = fmt::format(
          "the newest GitLab that this release knows is {}{}", Text(node, "newest_known_version"),
          node.value("gitlab_is_newer", false)
              ? "; warning: yours is newer, and may need an upgrade of Quorate"
              : "");
      texts[text].push_back(Text(node, "id"));
    }
  }
  for (const auto& [text, ids] : texts) {
    Print("{}: {}\n", NameNodes(ids), text);
  }
}

}  // namespace

std::vector<std::string> FindGitLabProblems(const Json& answer) {
  const Json nodes = answer.value("nodes", Json::array());
  NodesByText own;
  std::map<std::string, NodesByText> settings;
  for (const Json& node : nodes) {
    for (const std::string& problem : OwnProblemsOf(node, nodes.size() > 1)) {
      own[problem].push_back(Text(node, "id"));
    }
    const Json values = node.value("settings", Json());
    for (const auto& item : values.items()) {
      settings[item.key()][Text(values, item.key().c_str())].push_back(Text(node, "id"));
    }
  }
  std::vector<std::string> problems;
  for (const auto& [problem, ids] : own) {
    problems.push_back(fmt::format("{}: {}", NameNodes(ids), problem));
  }
  for (const auto& [key, values] : settings) {
    if (values.size() > 1) {
      problems.push_back(DescribeDifference(key, values));
    }
  }
  return problems;
}

Status GitLabCheck(ApiClient& client, bool json) {
  Json answer = QUORATE_TRY(Ask(client, "GET", "/api/v1/gitlab/check"));
  const std::vector<std::string> problems = FindGitLabProblems(answer);
  if (json) {
    answer["problems"] = problems;
    PrintJson(answer);
  } else {
    PrintAnsweredNodes(answer);
    PrintKnownVersions(answer);
    for (const std::string& problem : problems) {
      Print("problem: {}\n", problem);
    }
    if (problems.empty()) {
      Print("all nodes reach GitLab, and have the same settings\n");
    }
  }
  std::fflush(stdout);
  return problems.empty() ? Ok()
                          : Error(Code::kUnavailable,
                                  fmt::format("the check has found {} {}", problems.size(),
                                              problems.size() == 1 ? "problem" : "problems"));
}

}  // namespace quorate::cli
