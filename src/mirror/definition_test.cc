#include "mirror/definition.h"

#include <gtest/gtest.h>

#include "access/ssh_keys.h"
#include "mirror/ssh_keys.h"

namespace quorate::mirror {
namespace {

TEST(DefinitionTest, MovesTheCredentialOutOfTheUrl) {
  const auto credential = [](const std::string& user_info, const std::string& file) {
    const auto mirror = Define(
        {.name = "old", .url = "https://" + user_info + "old.example/a.git", .credential = file});
    EXPECT_TRUE(!mirror || mirror->url == "https://old.example/a.git");
    return mirror ? mirror->credential : "refused";
  };
  EXPECT_EQ(credential("", ""), "");
  EXPECT_EQ(credential("ann:a%2Fb@", ""), "ann:a/b");
  EXPECT_EQ(credential("token@", ""), "token:");
  EXPECT_EQ(credential("", "token\n"), "git:token");
  EXPECT_EQ(credential("ann@", "token\r\n"), "ann:token");
  EXPECT_EQ(credential("", "ann:word\n"), "ann:word");
  EXPECT_EQ(credential("ann:one@", "two"), "refused");
  EXPECT_EQ(credential("", "two\nlines"), "refused");
}

TEST(DefinitionTest, RefusesOtherUrlsWithoutQuotingThem) {
  const std::string host_key = MakeKeyPair()->public_line;
  for (const char* url : {"/srv/s3cret", "file:///s3cret", "git://old.example/s3cret",
                          "ext::s3cret", "https://old.example/a?token=s3cret",
                          "ssh://ann:s3cret@old.example/a", "git@old.example:-s3cret"}) {
    for (const std::string& key : {std::string(), host_key}) {
      const auto mirror = Define({.name = "old", .url = url, .host_key = key});
      ASSERT_FALSE(mirror) << url;
      EXPECT_EQ(mirror.error().message().find("s3cret"), std::string::npos);
    }
  }
}

TEST(DefinitionTest, SshNeedsTheKeyOfTheHostAndGetsItsOwn) {
  const std::string key = MakeKeyPair()->public_line;
  EXPECT_FALSE(Define({.name = "old", .url = "git@old.example:a.git"}));
  EXPECT_FALSE(Define({.name = "old", .url = "git@old.example:a.git", .host_key = "SHA256:abc"}));
  const auto mirror =
      Define({.name = "old", .url = "git@old.example:a.git", .host_key = key + " root@old\n"});
  ASSERT_TRUE(mirror);
  EXPECT_EQ(mirror->known_hosts, "* " + key + "\n");
  EXPECT_TRUE(access::ParsePublicKey(mirror->public_key));
}

TEST(DefinitionTest, LinesOfKnownHostsKeepTheirHostsAndMarkers) {
  const std::string key = MakeKeyPair()->public_line;
  const std::string stored = "[a]:23,!b " + key + "\n@revoked * " + key + "\n";
  EXPECT_EQ(KnownHostsOf("# a\r\n\n [a]:23,!b\t" + key + " b\r\n@revoked \t* " + key).value(),
            stored);
  EXPECT_EQ(KnownHostsOf(stored).value(), stored);
  EXPECT_FALSE(KnownHostsOf("@revoked * " + key));
  for (const std::string& line : {"@revoke * " + key, "@cert-authority " + key, "a b " + key,
                                  "a " + key.substr(0, key.size() - 8)}) {
    const Result<std::string> known = KnownHostsOf("# a\n" + key + "\n" + line);
    ASSERT_FALSE(known) << line;
    EXPECT_NE(known.error().message().find("line 3 "), std::string::npos);
  }
}

TEST(DefinitionTest, TakesTheSshUrlsThatGitTakes) {
  const std::string key = MakeKeyPair()->public_line;
  for (const char* url : {"git@old.example:~a/b.git", "git@[::1]:a",
                          "git+ssh://[git@old.example]:23/a", "git@old.example:a;b",
                          "ssh://old.example/%61", "a@b@old.example:a", "[old.example:23]:a"}) {
    EXPECT_TRUE(Define({.name = "old", .url = url, .host_key = key})) << url;
  }
}

TEST(DefinitionTest, AnExistingKeyReplacesTheOwnAndNoPartOfItIsTaken) {
  const KeyPair key = MakeKeyPair().value();
  const access::Mirror old =
      Define({.name = "old", .url = "git@old.example:a", .host_key = key.public_line}).value();
  const access::Mirror changed = Redefine(old, {.private_key = key.private_file}, false).value();
  EXPECT_EQ(changed.credential, key.private_file);
  EXPECT_TRUE(changed.public_key.starts_with(key.public_line));
  EXPECT_FALSE(
      Redefine(old, {.url = "https://old.example/a", .private_key = key.private_file}, true));
  for (std::size_t size = 1; size < key.private_file.size(); ++size) {
    EXPECT_FALSE(AdoptKeyPair(key.private_file.substr(0, size)));
  }
}

TEST(DefinitionTest, PatternsAreThoseOfRefspecs) {
  const auto with = [](const std::string& pattern) {
    return Define({.name = "old", .url = "https://old.example/a", .refs = {pattern}});
  };
  for (const char* wrong : {"", "main", "*", "refs/*/*", "refs/heads/a:b", "refs/quorate/*"}) {
    EXPECT_FALSE(with(wrong)) << wrong;
  }
  EXPECT_TRUE(with("refs/*")->Covers("refs/pull/1/head"));
  EXPECT_FALSE(with("refs/*")->Covers("refs/quorate/held"));
  EXPECT_FALSE(with("refs/heads/main")->Covers("refs/heads/main2"));
  EXPECT_TRUE(with("refs/tags/v*v")->Covers("refs/tags/vv"));
  EXPECT_FALSE(with("refs/tags/v*v")->Covers("refs/tags/v"));
}

TEST(DefinitionTest, ARepositoryHasOneSourceAndDoesNotPushToIt) {
  const std::vector<access::Mirror> others = {{.name = "old", .url = "a"}};
  EXPECT_TRUE(CheckFitsWith(others, {.name = "public", .pushes = true, .url = "b"}));
  EXPECT_FALSE(CheckFitsWith(others, {.name = "old", .pushes = true, .url = "b"}));
  EXPECT_FALSE(CheckFitsWith(others, {.name = "back", .pushes = true, .url = "a"}));
  EXPECT_FALSE(CheckFitsWith(others, {.name = "second", .url = "b"}));
}

TEST(DefinitionTest, AStoredPasswordStaysWithItsServer) {
  const access::Mirror old =
      Define({.name = "old", .url = "https://ann:one%20@old.example/a"}).value();
  const auto after = [&old](const MirrorChange& change, bool may_reuse = true) {
    const auto mirror = Redefine(old, change, may_reuse);
    EXPECT_TRUE(!mirror || mirror->id == old.id);
    return mirror ? mirror->credential : "refused";
  };
  EXPECT_EQ(after({.every_seconds = 5}, false), "ann:one ");
  EXPECT_EQ(after({.credential = "two"}, false), "ann:two");
  EXPECT_EQ(after({.credential = "bob:two"}), "bob:two");
  EXPECT_EQ(after({.url = "https://ann@old.example/b"}), "ann:one ");
  EXPECT_EQ(after({.url = "https://old.example/b"}, false), "refused");
  EXPECT_EQ(after({.url = "https://ann@new.example/a"}), "refused");
  EXPECT_EQ(after({.url = "https://bob:two@new.example/a"}), "bob:two");
  for (const char* url :
       {"https://new.example/a", "http://old.example:443/a", "https://old.example:8/a"}) {
    EXPECT_EQ(after({.url = url}), "refused");
    EXPECT_EQ(after({.url = url, .credential = "two"}), "git:two");
    EXPECT_EQ(after({.url = url, .credential = ""}), "");
  }
}

TEST(DefinitionTest, AChangeKeepsTheSshKeyAndNeverMakesItAPassword) {
  const std::string key = MakeKeyPair()->public_line;
  const access::Mirror old =
      Define({.name = "old", .url = "git@old.example:a", .host_key = key}).value();
  EXPECT_TRUE(HasSameSettings(Redefine(old, {}, false).value(), old));
  EXPECT_EQ(Redefine(old, {.host_key = MakeKeyPair()->public_line}, false)->credential,
            old.credential);
  EXPECT_FALSE(Redefine(old, {.url = "git@new.example:a"}, true));
  EXPECT_EQ(Redefine(old, {.url = "git@new.example:a", .host_key = key}, true)->public_key,
            old.public_key);
  EXPECT_NE(Redefine(old, {.url = "git@old.example:b"}, false)->public_key, old.public_key);
  EXPECT_EQ(Redefine(old, {.url = "https://old.example/a"}, true)->credential, "");
}

}  // namespace

}  // namespace quorate::mirror
