// Tries every row of the route table with every kind of caller. The rights here repeat the manual
// and not the table: a new route fails until it is entered.
#include "http/routes.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/digest.h"
#include "http/testing/access_world.h"

namespace quorate::http {
namespace {

enum class Need : std::uint8_t {
  kNothing,
  kNoBadToken,
  kUser,
  kRead,
  kWrite,
  kAdmin,
  kAdminButNoJob,
  kToBeTheOwner,  // Of the tokens and keys in the path.
  kServer,
  kSocket,
};

struct Expectation {
  Need need;
  std::string body = "{}";  // One that changes nothing, if possible.
};

std::map<std::string, Expectation> Expectations() {
  std::map<std::string, Expectation> all;
  const auto add = [&all](Need need, const std::string& prefix,
                          const std::vector<std::string>& rows, const std::string& body = "{}") {
    for (std::string row : rows) {
      all.emplace(row.insert(row.find(' ') + 1, prefix), Expectation{.need = need, .body = body});
    }
  };
  const std::string api = "/api/v1/";
  const std::string one = api + "repositories/{repository}.git";
  add(Need::kNothing, "/",
      {"GET ", "GET -/page.css", "GET -/page.js", "GET -/browse.js", "GET -/account.js",
       "GET -/highlight.js", "GET readyz", "GET livez", "GET api/v1/server",
       "GET api/v1/openapi.yaml", "POST api/v1/cluster/init"});
  add(Need::kNoBadToken, api, {"GET repositories", "DELETE session"});
  add(Need::kUser, api, {"POST session"});
  add(Need::kNothing, api, {"GET session/provider", "GET session/callback"});
  add(Need::kUser, "/",
      {"GET metrics", "GET api/v1/whoami", "GET api/v1/grants", "GET api/v1/webhooks"});
  add(Need::kRead, "/{repository}/",
      {"GET info/refs?service=git-upload-pack", "POST git-upload-pack", "POST git-upload-archive"},
      "0000");
  add(Need::kWrite, "/{repository}/",
      {"GET info/refs?service=git-receive-pack", "POST git-receive-pack"},
      Packets({kZero + " " + kZero + " refs/heads/none" + std::string(1, '\0') + "report-status"}));
  add(Need::kRead, "/{repository}/", {"GET raw/{rev}/{path}", "GET archive/{rev}.{format}"});
  const std::string lfs_files = "/{repository}/info/lfs/";
  add(Need::kRead, lfs_files, {"POST authenticate", "POST objects/batch", "GET objects/{oid}"});
  add(Need::kWrite, lfs_files, {"PUT objects/{oid}"});
  add(Need::kRead, one,
      {"GET ", "GET /log", "GET /changes", "GET /config", "GET /consumers",
       "GET /transactions/{id}", "GET /refs", "GET /tree", "GET /file", "GET /commits", "GET /diff",
       "GET /blame", "GET /archive"});
  add(Need::kRead, one, {"GET /text", "GET /markdown", "GET /search", "GET /merge-preview"});
  add(Need::kRead, one, {"GET /lfs/files", "GET /lfs/locks", "GET /lfs/without-pointers"});
  add(Need::kWrite, one, {"DELETE /lfs/locks"});
  add(Need::kRead, "/{repository}/info/lfs/", {"GET locks"});
  add(Need::kWrite, "/{repository}/info/lfs/",
      {"POST locks", "POST locks/verify", "POST locks/{id}/unlock"});
  add(Need::kWrite, one,
      {"POST /consumers", "POST /consumers/{consumer}/ack", "DELETE /consumers/{consumer}",
       "POST /commits", "POST /merges", "POST /cherry-picks", "POST /reverts", "POST /patches",
       "POST /tags", "POST /refs"});
  add(Need::kWrite, one, {"GET /import", "PUT /import"});
  add(Need::kWrite, api,
      {"POST imports", "POST repositories", "POST repositories/{repository}.git/fork"},
      R"({"name":"team/tool"})");
  add(Need::kAdmin, one,
      {"PATCH ", "DELETE ", "PATCH /config", "PUT /config/{variable}", "POST /gc", "POST /fsck",
       "POST /purge", "POST /rename"},
      R"({"unknown":0})");
  add(Need::kRead, one, {"POST /purge/check"}, R"({"unknown":0})");
  add(Need::kAdmin, one, {"GET /purged"});
  add(Need::kAdmin, one, {"POST /purged/lift"}, R"({"unknown":0})");
  add(Need::kAdmin, api, {"GET webhooks?repository={repository}"});
  add(Need::kAdminButNoJob, api, {"PUT grants"},
      R"({"subject":"reader","level":"read","scope":"team/"})");
  add(Need::kAdminButNoJob, api, {"POST webhooks"},
      R"({"name":"ci","url":"https://ci.example/","scope":"team/"})");
  add(Need::kAdminButNoJob, api, {"PATCH webhooks/{webhook}"}, R"({"secret":"new"})");
  add(Need::kAdminButNoJob, api, {"DELETE webhooks/{webhook}"});
  add(Need::kAdminButNoJob, api + "webhooks/{webhook}",
      {"POST /redeliver", "POST /redeliver?repository={repository}",
       "POST /skip?repository={repository}"},
      R"({"repository":"team/tool"})");
  add(Need::kToBeTheOwner, api + "users/{user}/",
      {"GET tokens", "POST tokens", "DELETE tokens/{token}", "GET keys", "POST keys",
       "DELETE keys/{key}"});
  add(Need::kServer, api,
      {"GET users", "POST users", "PATCH users/{user}", "DELETE users/{user}", "GET groups",
       "POST groups", "DELETE groups/{group}", "PUT groups/{group}/members/{user}",
       "DELETE groups/{group}/members/{user}", "GET hooks", "GET hooks/{event}", "GET signing-keys",
       "POST signing-keys", "DELETE signing-keys/{key}",
       "POST repositories/{repository}.git/archive"});
  add(Need::kServer, api + "cluster",
      {"GET ", "POST /leader", "POST /move", "PUT /replicas", "POST /finalize", "GET /recovery",
       "POST /recovery", "GET /recovery/result", "GET /nodes/{node}", "DELETE /nodes/{node}",
       "POST /nodes/{node}/keep", "POST /nodes/{node}/discard", "POST /nodes/{node}/drain",
       "DELETE /nodes/{node}/drain", "POST /nodes/{node}/replace"});
  add(Need::kServer, api, {"GET lfs/bucket", "PATCH lfs/bucket", "POST lfs/bucket/adopt"});
  add(Need::kServer, api, {"GET gitlab/check", "GET cluster/top", "GET cluster/room"});
  add(Need::kUser, api, {"GET mirrors", "GET events"});
  add(Need::kAdmin, one, {"POST /restore"});
  add(Need::kAdminButNoJob, api + "mirrors",
      {"POST ?repository={repository}", "POST /{mirror}/sync?repository={repository}",
       "PATCH /{mirror}?repository={repository}", "DELETE /{mirror}?repository={repository}"},
      R"({"unknown":0})");
  add(Need::kServer, api, {"GET quotas", "PUT quotas", "DELETE quotas"});
  add(Need::kRead, api, {"GET rules"});
  add(Need::kAdminButNoJob, api, {"PATCH rules"}, R"({"config":[]})");
  add(Need::kSocket, api, {"PUT hooks/{event}", "DELETE hooks/{event}"});
  return all;
}

struct Role {
  std::string name;
  std::string headers;
  Need highest;  // It meets all needs up to this one.
  std::string socket{};
};

class RouteTableTest : public JobTest {
 protected:
  void SetUp() override {
    options_.socket = folder_.path() + "/admin";
    options_.ssh_socket = folder_.path() + "/ssh";
    service_options_.webhook_hosts = {"ci.example"};
    JobTest::SetUp();
    PublishKeys();
    Grant("build", "admin", "team/");
  }

  static std::string Bearer(const std::string& token) {
    return "Authorization: Bearer " + token + "\r\n";
  }
  std::string NewUser(const std::string& name, const std::string& level) {
    const std::string token =
        TokenOf(As(ann_, "POST", "/api/v1/users", R"({"token":"t","name":")" + name + "\"}"));
    if (!level.empty()) {
      Grant(name, level, "team/");
    }
    return Bearer(token);
  }
  std::string TokenOfAnn(const std::string& json) {
    return Bearer(TokenOf(As(ann_, "POST", "/api/v1/users/ann/tokens", json)));
  }
  std::string KeyOf(const std::string& user) {
    const std::string blob =
        Base64(std::string("\0\0\0\13ssh-ed25519\0\0\0\40", 19) + std::string(32, 'k'));
    EXPECT_TRUE(
        world_.node->metadata().ChangeAccess("test").AddKey(user, "laptop", "ssh-ed25519 " + blob));
    return "Quorate-Ssh-Key: " + Sha256(blob).ToHex() + "\r\n";
  }

  std::vector<Role> Roles() {
    std::vector<Role> roles = {
        {"revoked", TokenOfAnn(R"({"name":"old"})"), Need::kNothing},
        {"expired", TokenOfAnn(R"({"name":"past","expires_unix":1})"), Need::kNothing},
        {"unknown key", "Quorate-Ssh-Key: 00\r\n", Need::kNothing, options_.ssh_socket},
        {"anonymous", "", Need::kNoBadToken},
        {"stranger", NewUser("stranger", ""), Need::kUser},
        {"token for elsewhere", TokenOfAnn(R"({"name":"e","scope":"tea/"})"), Need::kUser},
        {"reader", NewUser("reader", "read"), Need::kRead},
        {"token that reads", TokenOfAnn(R"({"name":"r","level":"read"})"), Need::kRead},
        {"writer", NewUser("writer", "write"), Need::kWrite},
        {"key of the writer", KeyOf("writer"), Need::kWrite, options_.ssh_socket},
        {"job", Bearer(Job()), Need::kAdmin},
        {"token for the team", TokenOfAnn(R"({"name":"s","scope":"team/"})"), Need::kAdminButNoJob},
        {"owner", NewUser("owner", "admin"), Need::kToBeTheOwner},
        {"administrator", Bearer(ann_), Need::kServer},
        {"socket", "", Need::kSocket, options_.socket}};
    EXPECT_EQ(As(ann_, "DELETE", "/api/v1/users/ann/tokens/old").substr(0, 3), "200");
    return roles;
  }

  // Undoes what an allowed request has deleted.
  void Prepare() {
    if (!world_.Find("team/tool")) {
      ASSERT_TRUE(world_.Create("team/tool"));
    }
    if (world_.node->access().Webhooks().empty()) {
      ASSERT_TRUE(world_.node->metadata().ChangeAccess("test").AddWebhook(
          "ci", {.url = "https://ci.example/", .scope = "team/"}));
    }
  }

  static std::string TargetOf(const Route& route, Need need) {
    const std::map<std::string, std::string> values = {
        {"{repository}", "team/tool"},
        {"{webhook}", "ci"},
        {"{mirror}", "old"},
        {"{format}", "zip"},
        {"{node}", "9"},
        {"{user}", need == Need::kToBeTheOwner ? "owner" : "none"}};
    std::string target(route.path);
    for (std::size_t open = target.find('{'); open != std::string::npos; open = target.find('{')) {
      const std::string name = target.substr(open, target.find('}') + 1 - open);
      target.replace(open, name.size(), values.contains(name) ? values.at(name) : "none");
    }
    return target.ends_with("/rules") ? target + "?scope=team/" : target;
  }

  // Returns "allowed", or the status of the refusal.
  std::string Try(const Role& role, const Route& route, const Expectation& expected) {
    const std::string target = TargetOf(route, expected.need);
    const bool is_git = route.method == "POST" && target.ends_with("-pack");
    const std::string type =
        is_git ? "x-" + target.substr(target.rfind('/') + 1) + "-request" : "json";
    const auto client = role.socket.empty() ? std::make_unique<RawClient>(server_->port())
                                            : std::make_unique<RawClient>(role.socket);
    client->Send(
        fmt::format("{} {} HTTP/1.1\r\nHost: h\r\nConnection: close\r\n{}Content-Type: "
                    "application/{}\r\nContent-Length: {}\r\n\r\n{}",
                    route.method, target, role.headers, type, expected.body.size(), expected.body));
    const std::string answer = client->ReadToEnd();
    const auto says = [&answer](std::string_view text) { return answer.contains(text); };
    EXPECT_FALSE(says("no such resource") || Status(answer) == "405" || Status(answer) == "500")
        << answer;
    if (says("there is no repository team/")) {
      return "404";
    }
    if (says("ng refs/heads/none")) {  // Git shows a report, and no status.
      return "403";
    }
    return Status(answer) == "401" || Status(answer) == "403" ? Status(answer) : "allowed";
  }

  static std::set<std::string> RightAnswers(const Role& role, const Route& route, Need need) {
    if (role.highest >= need) {
      return {"allowed"};
    }
    if (role.highest < Need::kUser) {
      return {"401"};
    }
    if (role.highest >= Need::kRead || need > Need::kAdminButNoJob) {
      return {"403"};
    }
    // A repository that may not be read looks like a missing one.
    const bool names_it = route.path.contains("{repository}") && !route.path.ends_with("/restore");
    return names_it ? std::set<std::string>{"404"} : std::set<std::string>{"403", "404"};
  }
};

TEST_F(RouteTableTest, EveryRowAdmitsExactlyThoseWhoHaveItsRight) {
  std::map<std::string, Expectation> expectations = Expectations();
  const std::vector<Role> roles = Roles();
  for (const Route& route : Routes()) {
    const std::string row = fmt::format("{} {}", route.method, route.path);
    const auto expected = expectations.extract(row);
    ASSERT_TRUE(expected) << "enter the rights of " << row;
    for (const Role& role : roles) {
      Prepare();
      const std::string answer = Try(role, route, expected.mapped());
      EXPECT_TRUE(RightAnswers(role, route, expected.mapped().need).contains(answer))
          << role.name << " gets " << answer << " for " << row;
    }
  }
  for (const auto& [row, expected] : expectations) {
    ADD_FAILURE() << "there is no route " << row;
  }
}

TEST_F(RouteTableTest, EveryRowOfTheApiRefusesAnUnknownParameter) {
  for (const Route& route : Routes()) {
    if (route.path.starts_with("/api/") && route.parameters != kAnyParameter) {
      std::string target = TargetOf(route, Need::kServer);
      target += !target.contains('?') ? "?dry_run=true" : "&dry_run=true";
      EXPECT_THAT(As(ann_, std::string(route.method), target, "{}"),
                  testing::ContainsRegex("^400 .*unknown parameter 'dry_run'; there are "))
          << route.method << " " << target;
    }
  }
}

TEST_F(RouteTableTest, NoPartOfARequestIsIgnored) {
  const std::string repository = "/api/v1/repositories/a.git";
  EXPECT_THAT(As(ann_, "GET", repository + "/log?&ref=&forced=true&"), testing::StartsWith("200"));
  for (const std::string query : {"forced", "forced=1", "limit=1&limit=2", "%72ef=main"}) {
    EXPECT_THAT(As(ann_, "GET", fmt::format("{}/log?{}", repository, query)),
                testing::StartsWith("400"))
        << query;
  }
  EXPECT_THAT(As(ann_, "POST", "/api/v1/repositories", R"({"name":"b","name":"c"})"),
              testing::ContainsRegex("^400 .*name.* is given twice"));
  EXPECT_THAT(As(ann_, "POST", "/api/v1/users/ann/tokens",
                 R"({"name":"t","expires_unix":18446744073709551615})"),
              testing::ContainsRegex("^400 .*must be a whole number"));
  EXPECT_THAT(As(ann_, "DELETE", repository, R"({"dry_run":true})"),
              testing::ContainsRegex("^400 .*takes no body"));
  EXPECT_THAT(As(ann_, "DELETE", repository, "{}"), testing::StartsWith("200"));
}

TEST_F(RouteTableTest, ProbesAndGitIgnoreUnknownParameters) {
  EXPECT_EQ(Status(Request("GET", "/livez?verbose")), "200");
  EXPECT_THAT(As(ann_, "GET", "/a.git/info/refs?service=git-upload-pack&x=1"),
              testing::StartsWith("200"));
}

TEST_F(RouteTableTest, ARuleThatIsNamedTwiceIsRefused) {
  const std::string body = R"({"config":[{"name":"pushRule.maxFileSize","values":["50m"]},)"
                           R"({"name":"pushrule.maxfilesize","values":[]}]})";
  for (const std::string path : {"repositories/a.git/config", "rules?scope=team/"}) {
    EXPECT_THAT(As(ann_, "PATCH", "/api/v1/" + path, body),
                testing::ContainsRegex("^400 .*changed twice"));
  }
}

using QueryNames = std::set<std::string>;

// The text that follows each `before` in `line`, up to a comma or an apostrophe.
std::vector<std::string> WordsAfter(const std::string& before, const std::string& line) {
  std::vector<std::string> words;
  for (std::size_t at = line.find(before); at != std::string::npos; at = line.find(before, at)) {
    at += before.size();
    words.push_back(line.substr(at, line.find_first_of(",'", at) - at));
  }
  return words;
}

// The query parameters that `line` describes, or takes from the components among `lines`.
QueryNames QueryNamesIn(const std::string& line, const std::vector<std::string>& lines) {
  std::string expanded = line;
  for (const std::string& component : WordsAfter("#/components/parameters/", line)) {
    for (const std::string& other : lines) {
      expanded += other.starts_with("    " + component + ": {name: ") ? other : "";
    }
  }
  QueryNames names;
  for (const std::string& name : WordsAfter("{name: ", expanded)) {
    if (expanded.contains("{name: " + name + ", in: query")) {
      names.insert(name);
    }
  }
  return names;
}

// By method and path, in lower case.
std::map<std::string, QueryNames> DescribedRoutes() {
  std::vector<std::string> lines;
  std::ifstream file("docs/openapi.yaml");
  for (std::string line; std::getline(file, line);) {
    lines.push_back(line);
  }
  std::map<std::string, QueryNames> described;
  std::string path;
  QueryNames of_path;
  QueryNames* current = &of_path;
  for (const std::string& line :
       std::span(lines.begin(), std::ranges::find(lines, "components:"))) {
    if (line.starts_with("  /")) {
      path = line.substr(2, line.size() - 3);
      of_path.clear();
      current = &of_path;
    }
    for (const std::string_view method : {"get", "post", "put", "patch", "delete"}) {
      if (line == fmt::format("    {}:", method)) {
        current = &(described[fmt::format("{} {}", method, path)] = of_path);
      }
    }
    current->merge(QueryNamesIn(line, lines));
  }
  return described;
}

TEST(OpenApiTest, DescribesExactlyTheRowsOfTheTable) {
  const std::map<std::string, QueryNames> described = DescribedRoutes();
  std::map<std::string, QueryNames> rows;
  for (const Route& route : Routes()) {
    const std::string row = absl::AsciiStrToLower(
        fmt::format("{} {}", route.method, route.path.substr(0, route.path.find('?'))));
    QueryNames& names = rows[row];
    if (!route.path.starts_with("/api/") || route.parameters == kAnyParameter) {
      names = described.contains(row) ? described.at(row) : QueryNames();
      continue;
    }
    names.merge(QueryNames(absl::StrSplit(std::string(route.parameters), ' ', absl::SkipEmpty())));
    if (route.path.ends_with("?repository={repository}")) {
      names.insert("repository");
    }
  }
  EXPECT_THAT(described, testing::ContainerEq(rows));
}

}  // namespace
}  // namespace quorate::http
