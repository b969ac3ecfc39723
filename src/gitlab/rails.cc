#include "gitlab/rails.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "query/common/repo.h"

namespace quorate::gitlab {
namespace {

using Json = nlohmann::json;
using Answered = Result<http_client::Response>;

// As Gitaly does, it replaces what is not UTF-8.
std::string Dump(const Json& json) {
  return json.dump(-1, ' ', /*ensure_ascii=*/false, Json::error_handler_t::replace);
}

Json BodyOf(const WriteNotice& notice) {
  Json body = {{"gl_repository", notice.gl_repository}, {"changes", notice.changes}};
  if (!notice.push_options.empty()) {
    body["push_options"] = notice.push_options;
  }
  if (!notice.client_context.empty()) {
    body["gitaly_client_context_bin"] =
        Base64Encode(Base64Decode(notice.client_context).value_or(""));
  }
  return body;
}

// Null if the answer has no such member.
Json MemberOf(const Answered& answered, const char* name) {
  const Json json =
      answered ? Json::parse(answered->body, nullptr, /*allow_exceptions=*/false) : Json();
  return json.is_object() ? json.value(name, Json()) : Json();
}

std::string FailureOf(const Answered& answered) {
  constexpr int kUnauthorized = 401;
  if (!answered) {
    return "the internal API cannot be reached: " + answered.error().message();
  }
  return fmt::format(
      "the internal API has answered with status {}{}", answered->status,
      answered->status == kUnauthorized ? "; compare gitlab.secret_file and the clocks" : "");
}

RailsVerdict Denied(std::string why, const Answered& answered) {
  constexpr int kTooManyRequests = 429;
  return Denial{.message = std::move(why),
                .is_rate_limited = answered && answered->status == kTooManyRequests};
}

std::string Boxed(std::string_view message) {
  constexpr std::size_t kWidth = 72;
  constexpr std::size_t kTextWidth = 65;
  const std::string rule(kWidth, '=');
  std::string box = rule + "\n\n";
  for (std::string line; !message.empty();) {
    const std::string_view word = message.substr(0, message.find_first_of(" \n"));
    message.remove_prefix(std::min(word.size() + 1, message.size()));
    line.append(line.empty() || word.empty() ? "" : " ").append(word);
    if (message.empty() ||
        line.size() + 1 + std::min(message.find_first_of(" \n"), message.size()) > kTextWidth) {
      box.append((kWidth - std::min(line.size(), kWidth)) / 2, ' ')
          .append(std::exchange(line, {}))
          .append("\n");
    }
  }
  return box + "\n" + rule;
}

std::string MessagesOf(const Answered& answered) {
  std::string text;
  for (const Json& one : MemberOf(answered, "messages")) {
    if (const Json message = one.is_object() ? one.value("message", Json()) : Json();
        message.is_string()) {
      const auto& plain = message.get_ref<const std::string&>();
      text += fmt::format("\n{}\n\n", one.value("type", Json()) == "alert" ? Boxed(plain) : plain);
    }
  }
  return text;
}

}  // namespace

Rails::Rails(std::optional<RailsRoute> route, std::string secret, const env::Clock& clock,
             env::Metrics& metrics)
    : route_(std::move(route)),
      secret_(std::move(secret)),
      clock_(clock),
      metrics_(metrics),
      client_(route_ ? route_->client : http_client::ClientOptions()) {
}

void Rails::Post(const std::string& endpoint, const WriteNotice& notice, std::string body,
                 http_client::AsyncClient::Done done) {
  if (!route_) {
    std::move(done)(Error(Code::kUnavailable, "gitlab.url is not set in Quorate's configuration"));
    return;
  }
  http_client::AsyncRequest request{
      .url = route_->base + endpoint,
      .headers = {SignatureHeader(secret_, clock_.WallUnix() / std::chrono::seconds(1)),
                  "Content-Type: application/json", "Accept: application/json",
                  "Expect:", "X-Request-Id: " + Printable(notice.correlation_id),
                  "X-Forwarded-For: " + Printable(notice.remote_ip)},
      .body = std::move(body)};
  env::Histogram& seconds = metrics_.GetHistogram("quorate_gitlab_api_seconds",
                                                  "Time of a request to GitLab's internal API.",
                                                  {{"endpoint", endpoint}}, env::LatencyBounds());
  client_.Send(std::move(request), [this, &seconds, began = clock_.Monotonic(),
                                    done = std::move(done)](Answered answered) mutable {
    seconds.Observe(std::chrono::duration<double>(clock_.Monotonic() - began).count());
    std::move(done)(std::move(answered));
  });
}

void Rails::Allow(const WriteNotice& notice, const AccessQuestion& question,
                  Callback<RailsVerdict> done) {
  Json body = BodyOf(notice);
  std::string_view id = notice.gl_id;
  const std::string_view kind = TakeLine(id, '-');
  const bool is_number =
      !id.empty() && id.find_first_not_of("0123456789") == std::string_view::npos;
  if (notice.gl_repository.empty() ||
      (kind != "username" && !((kind == "user" || kind == "key") && is_number))) {
    std::move(done)(
        Denial{.message = notice.gl_repository.empty()
                              ? "repository not set"
                              : fmt::format("who='{}' is invalid", Printable(notice.gl_id))});
    return;
  }
  body[kind == "username" ? "username" : std::string(kind) + "_id"] = id;
  body.update({{"action", "git-receive-pack"},
               {"protocol", question.protocol},
               {"project", question.relative_path},
               {"relative_path", question.relative_path}});
  body["env"] = Dump({{"GIT_OBJECT_DIRECTORY_RELATIVE", question.quarantine},
                      {"GIT_ALTERNATE_OBJECT_DIRECTORIES_RELATIVE",
                       question.quarantine.empty() ? Json::array() : Json::array({"objects"})}});
  Post("allowed", notice, Dump(body), [done = std::move(done)](const Answered& answered) mutable {
    constexpr int kMultipleChoices = 300;
    const Json message = MemberOf(answered, "message");
    if (answered && (answered->ok() || answered->status == kMultipleChoices) &&
        MemberOf(answered, "status") == true) {
      std::move(done)(std::nullopt);
    } else {
      std::move(done)(Denied(MemberOf(answered, "status") == false && message.is_string()
                                 ? message.get<std::string>()
                                 : FailureOf(answered),
                             answered));
    }
  });
}

void Rails::Confirm(const WriteNotice& notice, Callback<RailsVerdict> done) {
  Post("pre_receive", notice, Dump({{"gl_repository", notice.gl_repository}}),
       [done = std::move(done)](const Answered& answered) mutable {
         const Json increased = MemberOf(answered, "reference_counter_increased");
         if (answered && answered->ok() && increased == true) {
           std::move(done)(std::nullopt);
         } else {
           std::move(done)(Denied(
               increased == false ? "the repository cannot be written now" : FailureOf(answered),
               answered));
         }
       });
}

void Rails::Tell(const WriteNotice& notice, Callback<Delivery> done) {
  Json body = BodyOf(notice);
  body["identifier"] = notice.gl_id;
  Post("post_receive", notice, Dump(body),
       [done = std::move(done)](const Answered& answered) mutable {
         static constexpr std::array kBeforeRails = {401, 429, 502, 503};
         if (answered && answered->ok()) {
           std::move(done)({Delivery::End::kDelivered, MessagesOf(answered)});
           return;
         }
         const bool untouched = answered ? std::ranges::count(kBeforeRails, answered->status) > 0
                                         : answered.error().code() == Code::kUnavailable;
         std::move(done)({untouched ? Delivery::End::kNotReached : Delivery::End::kFailed,
                          FailureOf(answered)});
       });
}

}  // namespace quorate::gitlab
