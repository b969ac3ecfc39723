#include "archive/storage/bucket.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "archive/format/archive_files.h"
#include "archive/storage/bucket_credentials.h"
#include "base/mutex.h"
#include "env/posix/file_system.h"
#include "env/testing/temporary_folder.h"
#include "http_client/testing/loopback_server.h"

namespace quorate::archive {
namespace {

using ::testing::HasSubstr;
using Reply = http_client::LoopbackServer::Reply;

// A service on loopback that gives the answers of a list.
class BucketTest : public ::testing::Test {
 protected:
  void Answer(std::deque<Reply> replies) {
    const MutexLock lock(mutex_);
    replies_ = std::move(replies);
    requests_.clear();
  }
  std::vector<std::string> requests() {
    const MutexLock lock(mutex_);
    return requests_;
  }
  std::unique_ptr<Storage> Open(const std::string& target = "s3://b/q") {
    return OpenBucket(target,
                      {.endpoint = service_.url(),
                       .credentials = Put("credentials",
                                          "aws_access_key_id = id\naws_secret_access_key = s\n"),
                       .timeout = std::chrono::minutes(1)},
                      files_, {})
        .value();
  }
  std::string Put(const std::string& name, const std::string& text) {
    EXPECT_TRUE(files_.WriteFile(folder_.path() + "/" + name, text));
    return folder_.path() + "/" + name;
  }
  static Reply Refusal(int status, const std::string& code) {
    return {.status = status, .body = "<Error><Code>" + code + "</Code></Error>"};
  }
  BucketCredentials::Options With(std::map<std::string, std::string> variables,
                                  std::string file = "") {
    variables.emplace("AWS_ENDPOINT_URL_STS", service_.url());
    return {.file = std::move(file), .environment = [variables](const char* name) {
              return variables.contains(name) ? variables.at(name) : "";
            }};
  }

  const env::TemporaryFolder folder_;
  env::PosixFileSystem files_;
  Mutex mutex_;
  std::deque<Reply> replies_ QUORATE_GUARDED_BY(mutex_);
  std::vector<std::string> requests_ QUORATE_GUARDED_BY(mutex_);
  http_client::LoopbackServer service_{[this](const std::string& request) {
    const MutexLock lock(mutex_);
    requests_.push_back(request.substr(0, 2000));
    Reply reply = replies_.empty() ? Refusal(403, "NoMoreAnswers") : replies_.front();
    if (!replies_.empty()) {
      replies_.pop_front();
    }
    return reply;
  }};
};

TEST_F(BucketTest, AListingDecodesEntitiesAndFollowsPages) {
  Answer({{.body = "<ListBucketResult><Contents><Key>R&amp;D/b&lt;</Key><Size>7</Size></Contents>"
                   "<NextContinuationToken>t&amp;1</NextContinuationToken></ListBucketResult>"},
          {.body = "<ListBucketResult><CommonPrefixes><Prefix>R&amp;D/a/</Prefix></"
                   "CommonPrefixes></ListBucketResult>"}});

  const std::vector<ListedFile> listed =
      Open("s3://b/R&D")->List("", Storage::Sizes::kWanted).value();

  ASSERT_EQ(listed.size(), 2U);
  EXPECT_EQ(listed[0].name + " " + listed[1].name, "a b<");
  EXPECT_EQ(listed[1].bytes, 7U);
  EXPECT_THAT(requests().back(), HasSubstr("continuation-token=t%261"));
}

TEST_F(BucketTest, AListingMayBeginAfterAName) {
  Answer({{.body =
               "<ListBucketResult><Contents><Key>q/server/8</Key></Contents></ListBucketResult>"}});

  EXPECT_EQ(Open()->ListAfter("server", "7")->at(0).name, "8");
  EXPECT_THAT(requests().at(0), ::testing::HasSubstr("&start-after=q%2Fserver%2F7 "));
}

TEST_F(BucketTest, ThePageOfAProxyIsNoEmptyListing) {
  Answer({{.body = "<html>Please log in</html>"}});
  EXPECT_EQ(Open()->List("", Storage::Sizes::kOmitted).error().code(), Code::kUnavailable);
}

TEST_F(BucketTest, OnlyNoSuchKeyMeansThatAFileIsMissing) {
  ArchiveFiles files(Open());
  Answer({Refusal(404, "NoSuchKey"), Refusal(404, "NoSuchKey")});
  EXPECT_EQ(files.Read("a").error().code(), Code::kCorruption);
  EXPECT_TRUE(files.Remove("a"));

  Answer({{.status = 404, .body = "404 page not found"}, {.status = 404}, {.body = "bytes"}});
  EXPECT_EQ(files.Read("a").value(), "bytes");

  for (const Reply& refusal : {Refusal(404, "NoSuchBucket"), Refusal(403, "AccessDenied"),
                               Refusal(307, "TemporaryRedirect"), Reply{.status = 403}}) {
    Answer({refusal, refusal, refusal, refusal});
    for (const Error& error : {files.Read("a").error(), files.Remove("a").error(),
                               files.List("a").error(), files.Write("a", "").error()}) {
      EXPECT_EQ(error.code(), Code::kInvalidArgument) << error.message();
      EXPECT_TRUE(IsBucketFailure(error)) << error.message();
    }
  }
}

TEST_F(BucketTest, TheErrorOfASinkIsNoFailureOfTheBucket) {
  Answer({{.body = "bytes"}});
  const Status read =
      Open()->Read("a", [](std::string_view) { return Error(Code::kUnavailable, "busy"); });
  EXPECT_EQ(read.error().message(), "busy");
  EXPECT_FALSE(IsBucketFailure(read.error()));
  EXPECT_EQ(requests().size(), 1U);
}

TEST_F(BucketTest, AFileThatExistsStaysAndAServiceWithoutConditionsWorks) {
  const auto write = [](Storage& bucket) {
    return bucket.Write("a", [](const Storage::Append& append) { return append("text"); });
  };
  Answer({Refusal(503, "SlowDown"), Refusal(400, "RequestTimeout"),
          Refusal(412, "PreconditionFailed")});
  EXPECT_TRUE(write(*Open()));
  EXPECT_THAT(requests().back(), HasSubstr("If-None-Match: *"));

  Answer({Refusal(501, "NotImplemented"), {}});
  EXPECT_TRUE(write(*Open()));
  EXPECT_THAT(requests().back(), ::testing::Not(HasSubstr("If-None-Match")));

  Answer({Refusal(403, "SignatureDoesNotMatch")});
  EXPECT_EQ(write(*Open()).error().code(), Code::kInvalidArgument);
}

TEST_F(BucketTest, AnUploadRepeatsOnlyThePartOrTheEndThatFailed) {
  Answer({{.body = "<InitiateMultipartUploadResult><UploadId>u</UploadId></"
                   "InitiateMultipartUploadResult>"},
          {.headers = "ETag: \"1\"\r\n"},
          Refusal(500, "InternalError"),
          {.headers = "ETag: \"2\"\r\n"},
          {.body = "   <Error><Code>InternalError</Code></Error>"},
          {.body = "   "},
          {.body = "  <?xml version=\"1.0\"?><CompleteMultipartUploadResult/>"}});

  EXPECT_TRUE(Open()->Write("a", [](const Storage::Append& append) -> Status {
    QUORATE_TRY(append(std::string(16 << 20, 'x')));
    return append("rest");
  }));
  EXPECT_EQ(requests().size(), 7U);
  EXPECT_THAT(requests().back(),
              HasSubstr("<Part><PartNumber>2</PartNumber><ETag>\"2\"</ETag></Part>"));
}

TEST_F(BucketTest, AllPartsButTheLastHaveOneSize) {
  const auto upload = [this](std::uint64_t estimate) {
    Answer({{.body = "<InitiateMultipartUploadResult><UploadId>u</UploadId></"
                     "InitiateMultipartUploadResult>"},
            {},
            {},
            {},
            {.body = "<CompleteMultipartUploadResult/>"}});
    EXPECT_TRUE(Open()->WriteLarge(
        "a", [estimate]() -> Result<std::uint64_t> { return estimate; },
        [](const Storage::Append& append) -> Status {
          QUORATE_TRY(append(std::string(36, 'x')));
          return append(std::string(40 << 20, 'x'));
        }));
    return requests();
  };
  const auto has_bytes = [](int bytes) {
    return HasSubstr(fmt::format("Content-Length: {}\r", bytes));
  };
  using ::testing::_;
  EXPECT_THAT(upload(0), ::testing::ElementsAre(_, has_bytes(16 << 20), has_bytes(16 << 20),
                                                has_bytes((8 << 20) + 36), _));
  EXPECT_THAT(upload(std::uint64_t{85} << 30),
              ::testing::ElementsAre(_, has_bytes(18 << 20), has_bytes(18 << 20),
                                     has_bytes((4 << 20) + 36), _));
  for (const std::uint64_t gibibytes : {78U, 79U, 256U, 5000U}) {
    EXPECT_GE(PartBytesFor(gibibytes << 30) * 5000, gibibytes << 30);
  }
}

TEST_F(BucketTest, VersionsStayIfVersioningWasEverEnabled) {
  const auto with = [](const std::string& status) -> Reply {
    return {.body = "<VersioningConfiguration>" + status + "</VersioningConfiguration>"};
  };
  Answer({with(""),
          with("<Status>Enabled</Status>"),
          with("<Status>Suspended</Status>"),
          Refusal(403, "AccessDenied"),
          {.body = "<ListBucketResult/>"}});
  const std::unique_ptr<Storage> bucket = Open();
  EXPECT_FALSE(bucket->KeepsVersions().value());
  EXPECT_TRUE(bucket->KeepsVersions().value());
  EXPECT_TRUE(bucket->KeepsVersions().value());
  EXPECT_FALSE(bucket->KeepsVersions().has_value());
  EXPECT_FALSE(bucket->KeepsVersions().has_value()) << "the service ignores the question";
  EXPECT_THAT(requests().at(0), HasSubstr("GET /b?versioning= "));
}

TEST(BucketUrlTest, HasBothStyles) {
  EXPECT_EQ(UrlOfBucket("b", "", "eu-1", "").value(), "https://b.s3.eu-1.amazonaws.com");
  EXPECT_EQ(UrlOfBucket("b.c", "", "eu-1", "").value(), "https://s3.eu-1.amazonaws.com/b.c");
  EXPECT_EQ(UrlOfBucket("b", "http://minio:9000/", "", "").value(), "http://minio:9000/b");
  EXPECT_EQ(UrlOfBucket("b", "http://minio:9000", "", "virtual").value(), "http://b.minio:9000");
  EXPECT_FALSE(UrlOfBucket("b", "", "eu-1", "host"));
}

TEST_F(BucketTest, ANameMayHaveAnUnderscore) {
  Answer({{}});
  EXPECT_TRUE(Open("s3://b_c/q")->Remove("a"));
  EXPECT_THAT(requests().at(0), HasSubstr(" /b_c/q/a "));
  EXPECT_EQ(UrlOfBucket("b_c", "", "eu-1", "").value(), "https://s3.eu-1.amazonaws.com/b_c");
}

TEST_F(BucketTest, TheDefaultProfileCountsUnlessAnotherIsNamed) {
  const std::string file = Put("profiles",
                               "[other]\naws_access_key_id=o\naws_secret_access_key=s\n[default]"
                               "\r\naws_access_key_id = d\r\naws_secret_access_key = s\r\n");
  EXPECT_EQ(BucketCredentials(With({}, file), files_).Find()->id, "d");
  EXPECT_EQ(BucketCredentials(With({{"AWS_PROFILE", "other"}}, file), files_).Find()->id, "o");
}

TEST_F(BucketTest, AMarkAndBlanksAreNoPartOfAKey) {
  const auto read = [this](const std::string& secret) {
    const std::string file =
        Put("edited",
            "\ufeffaws_access_key_id =\u00a0id\n; ours\n# since May\naws_secret_access_key = " +
                secret);
    const Credentials found = BucketCredentials(With({}, file), files_).Find().value();
    return found.id + ":" + found.secret;
  };
  const std::string generated(40, 'k');
  EXPECT_EQ(read(generated + "#1\u00a0\n"), "id:" + generated + "#1");
  EXPECT_EQ(read("password #1\n"), "id:password #1");
}

TEST_F(BucketTest, TheOnlyProfileMayHaveAnyNameAndALongToken) {
  const std::string token(2000, 't');
  const std::string file = Put("session",
                               "[default]\nregion = eu\n[ci.prod]\naws_access_key_id = id\n"
                               "aws_secret_access_key = s\naws_session_token = " +
                                   token + "==\n");
  EXPECT_EQ(BucketCredentials(With({}, file), files_).Find().value().token, token + "==");
}

TEST_F(BucketTest, AMalformedFileOfCredentialsIsRefusedAndNotQuoted) {
  const auto found = BucketCredentials(With({}, Put("bare", "sesame\n")), files_).Find();
  ASSERT_FALSE(found);
  EXPECT_THAT(found.error().message(), testing::HasSubstr("no credentials file"));
  EXPECT_THAT(found.error().message(), testing::Not(testing::HasSubstr("sesame")));
}

TEST_F(BucketTest, AnExpiryKeepsItsZone) {
  Answer({{.body = R"({"AccessKeyId":"id","SecretAccessKey":"s",
                       "Expiration":"1970-01-01T03:00:00.000+02:00"})"}});
  BucketCredentials credentials(With({{"AWS_CONTAINER_CREDENTIALS_FULL_URI", service_.url()}}),
                                files_);
  EXPECT_EQ(credentials.Find().value().expires,
            std::chrono::system_clock::time_point(std::chrono::hours(1)));
}

TEST_F(BucketTest, AWebIdentityIsExchangedAgainWhenItsCredentialsExpire) {
  const auto assumed = [](const char* id, int year) -> Reply {
    return {
        .body = fmt::format(
            "<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials><"
            "AccessKeyId>{}</AccessKeyId>"
            "<SecretAccessKey>s</SecretAccessKey><SessionToken>t</"
            "SessionToken><Expiration>{}-01-01T00:00:00Z</Expiration>"
            "</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>",
            id, year)};
  };
  Answer({assumed("old", 2001), assumed("new", 2200)});
  BucketCredentials credentials(With({{"AWS_WEB_IDENTITY_TOKEN_FILE", Put("token", "first\n")},
                                      {"AWS_ROLE_ARN", "arn:role/a"}}),
                                files_);

  EXPECT_EQ(credentials.Find()->id, "old");
  Put("token", "se+cond");
  EXPECT_EQ(credentials.Find()->id, "new");
  EXPECT_EQ(credentials.Find()->token, "t");
  ASSERT_EQ(requests().size(), 2U);
  EXPECT_THAT(
      requests().back(),
      HasSubstr("RoleArn=arn%3Arole%2Fa&RoleSessionName=quorate&WebIdentityToken=se%2Bcond"));
}

TEST_F(BucketTest, TheTemporaryErrorsOfStsAreTransient) {
  BucketCredentials credentials(
      With({{"AWS_WEB_IDENTITY_TOKEN_FILE", Put("token", "t")}, {"AWS_ROLE_ARN", "arn:role/a"}}),
      files_);
  const auto code_after = [&](const std::string& code) {
    Answer({{.status = 400,
             .body = "<ErrorResponse><Error><Code>" + code + "</Code></Error></ErrorResponse>"}});
    return credentials.Find().error().code();
  };
  EXPECT_EQ(code_after("MalformedPolicyDocument"), Code::kInvalidArgument);
  EXPECT_EQ(code_after("InvalidIdentityToken"), Code::kUnavailable);
  EXPECT_FALSE(credentials.was_busy());
  EXPECT_EQ(code_after("IDPCommunicationError"), Code::kUnavailable);
  EXPECT_EQ(code_after("Throttling"), Code::kUnavailable);
  EXPECT_TRUE(credentials.was_busy());
}

TEST_F(BucketTest, AContainerEndpointGetsItsToken) {
  Answer(
      {{.body =
            R"({"AccessKeyId":"id","SecretAccessKey":"s","Token":"t","Expiration":"2200-01-01T00:00:00Z"})"},
       {.body = "[]"}});
  BucketCredentials credentials(
      With({{"AWS_CONTAINER_CREDENTIALS_FULL_URI", service_.url() + "/v1"},
            {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", Put("token", "secret\n")}}),
      files_);

  EXPECT_EQ(credentials.Find()->id, "id");
  EXPECT_THAT(requests().back(), HasSubstr("Authorization: secret\r\n"));
  credentials.Forget();
  EXPECT_EQ(credentials.Find().error().code(), Code::kUnavailable);
}

}  // namespace
}  // namespace quorate::archive
