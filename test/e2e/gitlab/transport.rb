# transport.rb ADDRESS PATH GROUP: what holds for every call.
require 'socket'
require 'timeout'
require_relative 'client'

CLIENT = Client.new(ARGV.fetch(0))
REPOSITORY = { storage_name: 'default', relative_path: ARGV.fetch(1) }.freeze
SERVING = "\x08\x01".freeze

def exists(**options) = same(CLIENT.call('RepositoryExists', [{ repository: REPOSITORY }], **options).exists, true)

def creations
  paths = [REPOSITORY[:relative_path], 'a.git', 'b.git', 'c.git']
  paths.map { |path| Thread.new { CLIENT.call('CreateRepository', [{ repository: REPOSITORY.merge(relative_path: path) }]) } }.each(&:join)
  exists
end

def tokens
  exists
  fails_with(GRPC::Unauthenticated) { exists(metadata: {}) }
  fails_with(GRPC::Unauthenticated) { exists(metadata: { 'authorization' => "Bearer #{ENV.fetch('GITALY_TOKEN')}" }) }
  fails_with(GRPC::PermissionDenied) { exists(metadata: Client.signed('another')) }
  fails_with(GRPC::PermissionDenied) { exists(metadata: Client.signed('')) }
  [-3600, 3600].each do |off|
    fails_with(GRPC::PermissionDenied) { exists(metadata: Client.signed(ENV.fetch('GITALY_TOKEN'), Time.now + off)) }
  end
  Client::RPCS.each_key { |name| fails_with(GRPC::Unauthenticated) { CLIENT.call(name, [{}], metadata: {}) } }
end

def health
  same CLIENT.raw('/grpc.health.v1.Health/Check', [''], metadata: {}).to_a, [SERVING]
  fails_with(GRPC::NotFound) { CLIENT.raw('/grpc.health.v1.Health/Check', ["\x0a\x01x"], metadata: {}).to_a }
end

def unimplemented
  %w[HookService/PreReceiveHook RaftService/SendMessage CommitService/None].each do |name|
    fails_with(GRPC::Unimplemented) { CLIENT.raw("/gitaly.#{name}", ['']).to_a }
  end
end

# A request of the RPC that needs this repository to exist. Nil if the RPC needs none.
def naming(name, repository)
  fresh = REPOSITORY.merge(relative_path: 'fresh.git')
  pool = { repository: REPOSITORY.merge(relative_path: "@pools/ab/cd/abcd#{'0' * 60}.git") }
  case name.split('/').last
  when 'RepositoryExists', 'DeleteObjectPool', 'FindRemoteRepository', /^CreateRepository/ then nil
  when 'CreateFork' then { repository: fresh, source_repository: repository }
  when 'ReplicateRepository' then nil # Its source is another server: gitlab_moves.sh.
  when 'CreateObjectPool', 'FetchIntoObjectPool' then { object_pool: pool, origin: repository }
  when 'LinkRepositoryToObjectPool' then { object_pool: pool, repository: repository }
  else Client::RPCS[name].request.descriptor.lookup('header') ? { header: { repository: repository } } : { repository: repository }
  end
end

# No RPC takes a missing repository for an empty one.
def targets
  none = REPOSITORY.merge(relative_path: 'none.git')
  Client::RPCS.each_key.grep_v(/^ServerService|Sidechannel$/).each do |name|
    check(name) { fails_with(GRPC::InvalidArgument) { CLIENT.call(name, [{}]) } }
    request = naming(name, none) or next
    status = name.end_with?('/FetchIntoObjectPool') ? GRPC::FailedPrecondition : GRPC::NotFound # It looks for the pool first.
    check(name) { fails_with(status) { CLIENT.call(name, [request]) } }
  end
  [{ storage_name: 'other' }, { relative_path: '../x.git' }].each do |wrong|
    fails_with(GRPC::InvalidArgument) { CLIENT.call('CreateRepository', [{ repository: REPOSITORY.merge(wrong) }]) }
  end
  fails_with(GRPC::Internal) { CLIENT.call('PostUploadPackWithSidechannel', [{ repository: REPOSITORY }]) }
end

def bad_messages
  fails_with(GRPC::Internal) { CLIENT.raw('/gitaly.CommitService/FindCommit', ["\xff\xff\xff".b]).to_a }
  fails_with(GRPC::ResourceExhausted) { CLIENT.call('FindCommit', [{ repository: REPOSITORY, revision: 'x' * (4 << 20) }]) }
  exists
end

def connect(&block) = Timeout.timeout(60) { TCPSocket.open(*ARGV.fetch(0).split(':'), &block) }
def frame(type, flags, stream, body) = [body.bytesize << 8 | type, flags, stream, body].pack('NCNa*')
PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n#{frame(4, 0, 0, '')}".b.freeze

def garbage
  noise = Random.new(1).bytes(1000)
  ["GET / HTTP/1.1\r\nHost: x\r\n\r\n", noise, "backchannel#{noise}", PREFACE + frame(1, 4, 1, "\xff" * 20)].each do |bytes|
    connect do |socket|
      socket.write(bytes)
      socket.read
    rescue Errno::ECONNRESET
      next
    end
  end
  exists
end

# Begins a push that never sends its commands. gRPC's own client would enforce a deadline itself.
def stalled_push(socket, more)
  headers = { ':method' => 'POST', ':scheme' => 'http', ':authority' => 'gitaly', ':path' => '/gitaly.SSHService/SSHReceivePack',
              'content-type' => 'application/grpc', 'te' => 'trailers' }.merge(Client.signed, more)
  block = headers.map { |name, value| [0, name.size, name, value.size, value].pack('CCa*Ca*') }.join
  message = Gitaly::SSHReceivePackRequest.new(repository: REPOSITORY, gl_id: 'user-1').to_proto
  socket.write(PREFACE, frame(1, 4, 1, block), frame(0, 0, 1, [0, message.bytesize, message].pack('CNa*')))
  loop do
    head, flags, stream = socket.read(9).unpack('NCN')
    socket.read(head >> 8)
    break if stream == 1 && yield(head & 255, flags)
  end
end

def deadline = connect { |socket| stalled_push(socket, 'grpc-timeout' => '200m') { |type, flags| type == 3 || flags.odd? } }

# The connection stays open until the input ends.
def cancel
  connect do |socket|
    stalled_push(socket, {}) { true }
    socket.write(frame(3, 0, 1, [8].pack('N')))
    exists
    $stdin.read
  end
end

send(ARGV.fetch(2))
