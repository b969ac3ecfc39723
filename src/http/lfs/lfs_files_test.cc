#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/detached.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "base/digest.h"
#include "env/device_error.h"
#include "http/lfs/lfs_route.h"
#include "http/testing/access_world.h"
#include "http/testing/raw_client.h"
#include "net/context_life.h"
#include "service/lfs/credential.h"

namespace quorate::http {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class LfsFilesTest : public AccessTest {
 protected:
  static std::string Bearer(const std::string& token) {
    return "Authorization: Bearer " + token + "\r\n";
  }
  static std::string PathOf(const std::string& repository, const std::string& bytes) {
    return fmt::format("/{}.git/info/lfs/objects/{}", repository, Sha256(bytes).ToHex());
  }
  static std::string BatchOf(const std::string& operation, const std::string& bytes) {
    return fmt::format(R"({{"operation":"{}","objects":[{{"oid":"{}","size":{}}}]}})", operation,
                       Sha256(bytes).ToHex(), bytes.size());
  }

  std::string Batch(const std::string& headers, const std::string& body,
                    const std::string& repository = "a") {
    return Request("POST", "/" + repository + ".git/info/lfs/objects/batch",
                   headers + "Content-Type: application/vnd.git-lfs+json; charset=utf-8\r\n", body);
  }
  static nlohmann::json Objects(const std::string& answer) {
    return nlohmann::json::parse(Body(answer)).at("objects");
  }
  std::string Put(const std::string& headers, const std::string& bytes) {
    return Status(Request("PUT", PathOf("a", bytes), headers, bytes));
  }
  std::string Get(const std::string& headers, const std::string& bytes,
                  const std::string& repository = "a") {
    return Request("GET", PathOf(repository, bytes), headers);
  }
  // Returns the header that `git-lfs-authenticate` would give.
  std::string Credential(const std::string& headers, const std::string& operation) {
    const std::string answer =
        Request("POST", "/a.git/info/lfs/authenticate?operation=" + operation, headers);
    return "Authorization: " +
           nlohmann::json::parse(Body(answer)).at("header").at("Authorization").get<std::string>() +
           "\r\n";
  }
};

TEST(LfsErrorTest, AShortageIsTemporaryAndNamesNoPath) {
  const Error failure(Code::kInternal, "/data/lfs/ab: Too many open files");
  const Error shown =
      ErrorForLfsClient(Error(failure).WithDetail(std::make_shared<env::Shortage>()));
  EXPECT_EQ(shown.code(), Code::kUnavailable);
  EXPECT_THAT(shown.message(), Not(HasSubstr("/data")));
  EXPECT_EQ(ErrorForLfsClient(failure).code(), Code::kInternal);
}

TEST_F(LfsFilesTest, AFileGetsALinkForWhatIsLeftToDo) {
  const std::string bytes(3 << 20, 'x');
  const std::string link = "http://h" + PathOf("a", bytes);
  EXPECT_EQ(Objects(Batch(Bearer(bob_), BatchOf("download", bytes)))[0]["error"]["code"], 404);
  EXPECT_EQ(Objects(Batch(Bearer(bob_), BatchOf("upload", bytes)))[0]["actions"]["upload"]["href"],
            link);

  ASSERT_EQ(Put(Bearer(bob_), bytes), "200");

  EXPECT_FALSE(Objects(Batch(Bearer(bob_), BatchOf("upload", bytes)))[0].contains("actions"));
  EXPECT_EQ(
      Objects(Batch(Bearer(bob_), BatchOf("download", bytes)))[0]["actions"]["download"]["href"],
      link);
  EXPECT_TRUE(Body(Get(Bearer(bob_), bytes)) == bytes);
  EXPECT_EQ(Status(Get(Bearer(ann_), bytes, "secret")), "404");
}

TEST_F(LfsFilesTest, AnEmptyFileIsValid) {
  ASSERT_EQ(Put(Bearer(bob_), ""), "200");
  EXPECT_THAT(Get(Bearer(bob_), ""), HasSubstr("Content-Length: 0\r\n"));
}

TEST_F(LfsFilesTest, AMalformedObjectFailsAlone) {
  const std::string id = Sha256("x").ToHex();
  const nlohmann::json objects = Objects(Batch(
      Bearer(bob_),
      fmt::format(
          R"({{"operation":"upload","ref":null,"objects":[{{"oid":"../x","size":1}},{{"oid":"{0}","size":-1}},7,{{"oid":"{0}","size":1}}]}})",
          id)));

  ASSERT_EQ(objects.size(), 4);
  for (std::size_t i = 0; i < 3; ++i) {
    EXPECT_EQ(objects[i]["error"]["code"], 422);
  }
  EXPECT_TRUE(objects[3].contains("actions"));
}

TEST_F(LfsFilesTest, RefusesWhatIsNoBatch) {
  for (const std::string body :
       {"", "[]", R"({"operation":"upload"})", R"({"operation":"x","objects":[]})",
        R"({"operation":"upload","objects":[],"transfers":["tus"]})"}) {
    EXPECT_EQ(Status(Batch(Bearer(bob_), body)), "422") << body;
  }
  EXPECT_EQ(Status(Batch(Bearer(bob_), std::string(400'000, '[') + std::string(400'000, ']'))),
            "422");
  EXPECT_EQ(Status(Batch(Bearer(bob_), R"({"operation":"upload","objects":[],"hash_algo":"md5"})")),
            "409");
  EXPECT_EQ(Status(Batch(Bearer(bob_), std::string(2 << 20, ' '))), "413");
  EXPECT_EQ(
      Status(Request("POST", "/a/info/lfs/objects/batch", Bearer(bob_), BatchOf("upload", "x"))),
      "415");
}

TEST_F(LfsFilesTest, WrongBytesAreNeverStored) {
  EXPECT_EQ(Status(Request("PUT", PathOf("a", "right"), Bearer(bob_), "wrong")), "400");
  EXPECT_EQ(Status(Get(Bearer(bob_), "right")), "404");
  EXPECT_EQ(Status(Get(Bearer(bob_), "wrong")), "404");

  ASSERT_EQ(Put(Bearer(bob_), "right"), "200");
  EXPECT_EQ(Status(Request("PUT", PathOf("a", "right"), Bearer(bob_), "wrong")), "400");
  EXPECT_EQ(Body(Get(Bearer(bob_), "right")), "right");
}

TEST_F(LfsFilesTest, TheCommitEndsAfterTheClientHasLeft) {
  held_commands_.Hold();
  RawClient client(server_->port());
  client.Send("PUT " + PathOf("a", "bytes") + " HTTP/1.1\r\nHost: h\r\n" + Bearer(bob_) +
              "Content-Length: 5\r\n\r\nbytes");
  ServeUntil([this] { return held_commands_.held() > 0; });
  client.Close();
  held_commands_.Release();

  ServeUntil([this] { return Status(Get(Bearer(bob_), "bytes")) == "200"; });
}

TEST_F(LfsFilesTest, TheLimitOfObjectsHoldsWithAndWithoutALength) {
  service_options_.lfs_file_bytes_max = 4;
  StartServer();

  EXPECT_THAT(Batch(Bearer(bob_), BatchOf("upload", "12345")), HasSubstr("limits.object_bytes"));
  EXPECT_EQ(Put(Bearer(bob_), "12345"), "413");
  for (const auto& [bytes, status] :
       {std::pair<std::string, std::string>{"12345", "413"}, {"1234", "200"}}) {
    RawClient client(server_->port());
    client.Send(fmt::format(
        "PUT {} HTTP/1.1\r\nHost: h\r\n{}Transfer-Encoding: chunked\r\n\r\n{}\r\n{}\r\n0\r\n\r\n",
        PathOf("a", bytes), Bearer(bob_), bytes.size(), bytes));
    EXPECT_EQ(Status(client.ReadResponse()), status);
  }
}

TEST_F(LfsFilesTest, DownloadsObeyRangeAndHead) {
  const std::string bytes = "0123456789";
  ASSERT_EQ(Put(Bearer(bob_), bytes), "200");

  const std::string part = Get(Bearer(bob_) + "Range: bytes=7-\r\n", bytes);
  EXPECT_EQ(Status(part) + Body(part), "206789");
  EXPECT_THAT(part, HasSubstr("Content-Range: bytes 7-9/10\r\n"));
  EXPECT_EQ(Status(Get(Bearer(bob_) + "If-Match: \"other\"\r\n", bytes)), "412");
  EXPECT_EQ(Status(Get(Bearer(bob_) + "Range: bytes=10-\r\n", bytes)), "416");
  EXPECT_EQ(Body(Get(Bearer(bob_) + "Range: bytes=7-\r\nIf-Range: \"other\"\r\n", bytes)), bytes);
  EXPECT_TRUE(
      Request("HEAD", PathOf("a", bytes), Bearer(bob_)).ends_with("Content-Length: 10\r\n\r\n"));
}

TEST_F(LfsFilesTest, AReaderGetsNoLinkForAnUpload) {
  Grant("bob", "read", "a");
  Grant("anonymous", "read", "a");

  EXPECT_EQ(Status(Batch(Bearer(bob_), BatchOf("upload", "x"))), "403");
  EXPECT_THAT(Batch("", BatchOf("upload", "x")), HasSubstr("LFS-Authenticate: Basic"));
  EXPECT_EQ(Status(Batch("", BatchOf("download", "x"))), "200");
}

TEST_F(LfsFilesTest, LinksFollowTheSettingOrElseTheRequest) {
  const std::string proxy = Bearer(bob_) + "X-Forwarded-Proto: https\r\n";
  EXPECT_THAT(Batch(proxy, BatchOf("upload", "x")),
              HasSubstr("\"https://h/a.git/info/lfs/objects/"));

  options_.url = "http://example.org/git";
  StartServer();
  EXPECT_THAT(Batch(proxy, BatchOf("upload", "x")),
              HasSubstr("\"http://example.org/git/a.git/info/lfs/objects/"));
}

TEST_F(LfsFilesTest, OnlyAPasswordIsReplacedByACredential) {
  EXPECT_THAT(Batch(Basic("bob", bob_), BatchOf("upload", "x")),
              AllOf(HasSubstr("Bearer qlfs_"), Not(HasSubstr(bob_))));
  EXPECT_THAT(Batch(Bearer(bob_), BatchOf("upload", "x")), Not(HasSubstr("Authorization")));
}

TEST_F(LfsFilesTest, TheStockClientGetsItsCredentialInAHeaderOfItsOwn) {
  const nlohmann::json object =
      Objects(Batch(Basic("bob", bob_) + "User-Agent: git-lfs/3.3.0\r\n", BatchOf("upload", "x")))
          .at(0);
  EXPECT_FALSE(object.contains("authenticated"));
  const nlohmann::json& header = object.at("actions").at("upload").at("header");
  ASSERT_EQ(header.size(), 1U);
  const std::string own =
      "Quorate-Lfs-Credential: " + header.at("Quorate-Lfs-Credential").get<std::string>() + "\r\n";

  EXPECT_EQ(Put(own, "x"), "200");
  EXPECT_EQ(Put(own + Bearer("qrt_wrong"), "x"), "401");
  EXPECT_EQ(Put("Quorate-Lfs-Credential: qlfs_expired\r\n" + Basic("bob", bob_), "x"), "200");
  EXPECT_EQ(Put("Quorate-Lfs-Credential: " + bob_ + "\r\n", "x"), "401");
}

TEST_F(LfsFilesTest, ACredentialOpensOneOperationOfOneRepository) {
  const std::string upload = Credential(Basic("ann", ann_), "upload");
  const std::string download = Credential(Basic("ann", ann_), "download");

  EXPECT_EQ(Put(download, "x"), "403");
  EXPECT_EQ(Put(upload, "x"), "200");
  EXPECT_EQ(Status(Get(upload, "x")), "403");
  EXPECT_EQ(Status(Batch(upload, BatchOf("download", "x"))), "403");
  EXPECT_EQ(Status(Get(download, "x")), "200");
  EXPECT_EQ(Status(Get(download, "x", "secret")), "401");
  EXPECT_EQ(Status(InfoRefs("a", "upload-pack", download)), "401");
  EXPECT_EQ(Status(Request("GET", "/api/v1/whoami", upload)), "401");
}

TEST_F(LfsFilesTest, ACredentialCostsNoEntryAndCannotBeProlonged) {
  const std::string first = Credential(Basic("bob", bob_), "download");
  const Lsn before = world_.node->meta().LocalSnapshot()->lsn();

  Credential(Basic("bob", bob_), "upload");

  EXPECT_EQ(world_.node->meta().LocalSnapshot()->lsn(), before);
  EXPECT_EQ(Credential(first, "download"), first);
}

TEST_F(LfsFilesTest, ACredentialEndsWithItsGrantAndItsToken) {
  const std::string upload = Credential(Basic("bob", bob_), "upload");

  Grant("bob", "read", "a");
  EXPECT_EQ(Put(upload, "x"), "403");
  Grant("bob", "write", "a");
  ASSERT_EQ(As(ann_, "DELETE", "/api/v1/users/bob/tokens/ci").substr(0, 3), "200");
  EXPECT_EQ(Put(upload, "x"), "401");
}

TEST_F(LfsFilesTest, AChangedCredentialDoesNotCount) {
  const std::string upload = Credential(Basic("bob", bob_), "upload");
  const std::size_t begin = upload.find("qlfs_") + 5;

  // In the expiry, the operation, the record and the signature.
  for (const std::size_t at : {begin + 8, begin + 13, begin + 40, upload.size() - 3}) {
    std::string changed = upload;
    changed[at] = changed[at] == 'a' ? 'b' : 'a';
    EXPECT_EQ(Put(changed, "x"), "401") << at;
  }
  EXPECT_EQ(Put(Bearer("qlfs_"), "x"), "401");
  EXPECT_EQ(Put(upload.substr(0, upload.find('.') + 1) + "\r\n", "x"), "401");
}

TEST_F(LfsFilesTest, ACredentialLastsADay) {
  const std::string answer = Request("POST", "/a.git/info/lfs/authenticate", Basic("bob", bob_));
  const std::int64_t seconds = nlohmann::json::parse(Body(answer)).at("expires_in");
  EXPECT_LE(seconds, 86'400);
  EXPECT_GT(seconds, 86'000);

  const service::LfsPermit expired{.repository = "a",
                                   .operation = "upload",
                                   .record = world_.node->access().Authenticate(bob_)->record,
                                   .expires_unix = 1};
  const auto context = net::ContextLife::MakeContext();
  std::string credential;
  const auto sign = [&]() -> Awaitable<void> {
    const Result<std::string> made = co_await service::SignLfsPermit(layer_->services(), expired);
    credential = made.value();
  };
  asio::co_spawn(*context, sign(), asio::detached);
  context->run();
  EXPECT_EQ(Put(Bearer(credential), "x"), "401");
}

TEST_F(LfsFilesTest, ALongUrlIsNotRepeatedInManyLinks) {
  const std::string prefix = "X-Forwarded-Prefix: /" + std::string(6000, 'p') + "\r\n";
  nlohmann::json batch = nlohmann::json::parse(BatchOf("upload", "x"));
  EXPECT_EQ(Status(Batch(Bearer(bob_) + prefix, batch.dump())), "200");
  batch["objects"] = nlohmann::json::array_t(1000, batch["objects"][0]);
  EXPECT_EQ(Status(Batch(Bearer(bob_), batch.dump())), "200");
  EXPECT_EQ(Status(Batch(Bearer(bob_) + prefix, batch.dump())), "413");
}

}  // namespace

}  // namespace quorate::http
