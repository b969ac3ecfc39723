#include "http/internal/routes.h"

#include <utility>
#include <variant>

#include "cluster/elsewhere.h"
#include "http/http_path.h"
#include "http/internal/admin_api.h"
#include "http/internal/forward.h"
#include "http/internal/identity.h"
#include "http/internal/page.h"
#include "http/internal/receive_pack.h"
#include "http/internal/upload_pack.h"
#include "http/internal/uri.h"
#include "net/hop.h"

namespace quorate::http {
namespace {

unsigned StatusOf(TargetRefusal::Kind kind) {
  switch (kind) {
    case TargetRefusal::Kind::kMalformed:
      return 400;
    case TargetRefusal::Kind::kForbidden:
      return 403;
    case TargetRefusal::Kind::kNotFound:
      return 404;
  }
  QUORATE_CHECK(false);
}

Awaitable<void> HandleReady(const Services& services, Exchange& exchange) {
  Status ready = Ok();
  if (services.stopping.load()) {
    ready = Error(Code::kUnavailable, "stopping");
  } else if (services.deps.ready) {
    ready = services.deps.ready();
  }
  if (ready) {
    co_await SendText(exchange, 200, "ready");
  } else {
    co_await SendText(exchange, 503, ready.error().message());
  }
}

// Once there are users, metrics are for everyone with a token: they name repositories.
Awaitable<void> HandleMetrics(const Services& services, Exchange& exchange) {
  const bool identified = co_await Identify(services, exchange, Surface::kApi, "");
  if (!identified) {
    co_return;
  }
  if (exchange.caller().user.empty() && !exchange.caller().unrestricted) {
    co_await Refuse(exchange, Surface::kApi, NeedsCredential());
    co_return;
  }
  auto render = [&services] { return services.deps.metrics.Render(); };
  const std::string text = co_await net::OnPool(services.deps.git, std::move(render));
  ResponseHead head;
  head.content_type = "text/plain; version=0.0.4; charset=utf-8";
  const Status sent = co_await exchange.response().Send(std::move(head), text);
  static_cast<void>(sent);  // A client that left needs no answer.
}

// Checks the Content-Type and sets up the decoding of the body. If the request is not acceptable,
// answers it and returns false.
Awaitable<bool> AcceptBody(Exchange& exchange, git::Service service) {
  const std::string wanted = "application/x-" + std::string(git::ServiceName(service)) + "-request";
  if (MediaType(exchange.head().Find("content-type")) != wanted) {
    const std::string text = "Content-Type must be " + wanted;
    co_await SendText(exchange, 415, text);
    co_return false;
  }
  const std::string coding = MediaType(exchange.head().Find("content-encoding"));
  if (coding == "gzip" || coding == "x-gzip") {
    exchange.body().DecodeGzip();
  } else if (!coding.empty() && coding != "identity") {
    co_await SendText(exchange, 415, "unknown Content-Encoding; gzip is known");
    co_return false;
  }
  co_return true;
}

// Answers the POST of a push with a report, because Git shows nothing else of the answer.
Awaitable<void> RefusePush(const Services& services, Exchange& exchange, std::string why) {
  const bool accepted = co_await AcceptBody(exchange, git::Service::kReceivePack);
  if (accepted) {
    Result<RepositoryHandle> refused = Error(Code::kInvalidArgument, std::move(why));
    std::string name;
    co_await HandleReceivePack(services, exchange, std::move(refused), std::move(name));
  }
}

// The path does not name a repository.
Awaitable<void> RefuseTarget(const Services& services, Exchange& exchange, std::string_view path,
                             const TargetRefusal& refusal) {
  const bool push = path.ends_with("/git-receive-pack") && exchange.head().method() == "POST";
  if (!push) {
    co_await SendText(exchange, StatusOf(refusal.kind), refusal.message);
    co_return;
  }
  const bool identified = co_await Identify(services, exchange, Surface::kGit, "");
  if (identified && exchange.caller().user.empty() && !exchange.caller().unrestricted) {
    co_await Refuse(exchange, Surface::kGit, NeedsCredential());
  } else if (identified) {
    co_await RefusePush(services, exchange, std::string(refusal.message));
  }
}

// Returns false if it has refused the request.
Awaitable<bool> Admit(const Services& services, Exchange& exchange, const GitTarget& target) {
  const bool identified = co_await Identify(services, exchange, Surface::kGit, target.repository);
  if (!identified) {
    co_return false;
  }
  const bool pushes = target.service == git::Service::kReceivePack;
  std::optional<Refusal> refusal = WhyNot(services, exchange, target.repository,
                                          pushes ? access::Level::kWrite : access::Level::kRead);
  if (!refusal) {
    co_return true;
  }
  if (pushes && target.endpoint == GitTarget::Endpoint::kReceivePack && refusal->status != 401) {
    co_await RefusePush(services, exchange, std::move(refusal->message));
  } else {
    co_await Refuse(exchange, Surface::kGit, *std::move(refusal));
  }
  co_return false;
}

// Returns false, without an answer, if the replica that was asked has just been closed.
Awaitable<bool> ServeGit(const Services& services, Exchange& exchange, const GitTarget& target) {
  const bool info_refs = target.endpoint == GitTarget::Endpoint::kInfoRefs;
  Result<RepositoryHandle> repository = co_await FindRepository(services, target.repository);
  if (!repository && cluster::ElsewhereOf(repository.error()) != nullptr) {
    Status forwarded = co_await Forward(services, exchange, repository.error(), SendError);
    if (forwarded) {
      co_return true;
    }
    repository = std::move(forwarded).error();
    // Another node has passed the request on.
    if (cluster::ElsewhereOf(repository.error()) != nullptr) {
      exchange.response().AddHeader(kMovedHeader, "1");
    }
  }
  if (!info_refs) {
    const bool accepted = co_await AcceptBody(exchange, target.service);
    if (!accepted) {
      co_return true;
    }
  }
  if (!repository && repository.error().code() == Code::kNotFound &&
      target.service == git::Service::kReceivePack && services.options.create_on_push &&
      services.deps.node.access().MayCreate(exchange.caller(), target.repository)) {
    repository = RepositoryHandle();  // The push will create it.
  }
  if (!info_refs && target.service == git::Service::kReceivePack) {
    co_await HandleReceivePack(services, exchange, std::move(repository), target.repository);
  } else if (!repository) {
    co_await SendError(exchange, repository.error());
  } else if (info_refs) {
    co_return co_await HandleInfoRefs(services, exchange, std::move(*repository), target.service);
  } else {
    co_await HandleUploadPack(services, exchange, std::move(*repository));
  }
  co_return true;
}

Awaitable<void> HandleGit(const Services& services, Exchange& exchange, GitTarget target) {
  const bool info_refs = target.endpoint == GitTarget::Endpoint::kInfoRefs;
  exchange.notes().repository = target.repository;
  exchange.notes().service =
      (info_refs ? "info/refs " : "") + std::string(git::ServiceName(target.service));
  if (exchange.head().method() != (info_refs ? "GET" : "POST")) {
    co_await SendMethodNotAllowed(exchange, info_refs ? "GET" : "POST");
    co_return;
  }
  const bool admitted = co_await Admit(services, exchange, target);
  if (!admitted) {
    co_return;
  }
  // A replica may move to another node while it is asked.
  constexpr int kAttempts = 5;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    const bool answered = co_await ServeGit(services, exchange, target);
    if (answered) {
      co_return;
    }
  }
  co_await SendText(exchange, 503, "the repository is moving; try again");
}

// Git requests for a repository "api/..." are not for the admin API. They get the error for an
// invalid name.
bool IsAdminApi(std::string_view path) {
  const bool git = path.ends_with("/info/refs") || path.ends_with("/git-receive-pack") ||
                   path.ends_with("/git-upload-pack");
  return path.starts_with("/api/") && (!git || path.starts_with("/api/v1/repositories/"));
}

Awaitable<void> RouteUncounted(const Services& services, Exchange& exchange) {
  const std::string_view target = exchange.head().target();
  const std::string_view path = target.substr(0, target.find('?'));
  const std::string_view query =
      path.size() == target.size() ? std::string_view() : target.substr(path.size() + 1);
  const bool health = path == "/readyz" || path == "/livez" || path == "/metrics";
  if (health) {
    exchange.notes().service = "health";
    if (exchange.head().method() != "GET") {
      co_await SendMethodNotAllowed(exchange, "GET");
    } else if (path == "/readyz") {
      co_await HandleReady(services, exchange);
    } else if (path == "/livez") {
      co_await SendText(exchange, 200, "alive");
    } else {
      co_await HandleMetrics(services, exchange);
    }
    co_return;
  }
  if (IsAdminApi(path)) {
    exchange.notes().service = "api";
    co_await HandleAdminApi(services, exchange, path, query);
    co_return;
  }
  const bool is_page = co_await HandlePage(exchange, path);
  if (is_page) {
    co_return;
  }
  std::variant<GitTarget, TargetRefusal> parsed = ParseGitTarget(target);
  if (const auto* refusal = std::get_if<TargetRefusal>(&parsed); refusal != nullptr) {
    co_await RefuseTarget(services, exchange, path, *refusal);
    co_return;
  }
  co_await HandleGit(services, exchange, std::get<GitTarget>(std::move(parsed)));
}

}  // namespace

Awaitable<void> Route(const Services& services, Exchange& exchange) {
  co_await RouteUncounted(services, exchange);
  services.metrics.CountRequest(exchange.notes().service, exchange.response().status());
}

}  // namespace quorate::http
