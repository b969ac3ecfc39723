# copies.rb CHECK ARGUMENTS...: the checks of gitlab_copies.sh and gitlab_moves.sh. They run in a folder with the
# repositories "sha1" and "sha256" of make_histories. A server is "STORAGE@ADDRESS", such as "default@tcp://127.0.0.1:1".
require_relative 'client'
require 'base64'
require 'digest'
require 'fileutils'
require 'open3'
require 'tmpdir'

FORMATS = %w[sha1 sha256].freeze

def run(*command, input: '')
  output, errors, status = Open3.capture3(*command, stdin_data: input, binmode: true)
  raise "#{command.join(' ')}: #{errors}" unless status.success?

  output
end

def git(folder, *arguments, input: '') = run('git', '-C', folder, *arguments, input: input)
def id_of(folder, revision) = git(folder, 'rev-parse', revision).chomp
def refs_of(folder, *prefixes) = git(folder, 'for-each-ref', '--format=%(refname) %(objectname)', *prefixes).lines.to_h(&:split)

# A repository in a storage, as seen through one node.
class Remote
  CLIENTS = Hash.new { |known, address| known[address] = Client.new(address.delete_prefix('tcp://')) }

  attr_reader :storage, :address, :path

  def initialize(server, path)
    @storage, @address = server.split('@', 2)
    @path = path
  end

  def self.pool(server, name)
    hash = Digest::SHA256.hexdigest(name)
    new(server, "@pools/#{hash[0, 2]}/#{hash[2, 2]}/#{hash}.git")
  end

  def to_h = { storage_name: storage, relative_path: path }
  def as_pool = { repository: to_h }

  # `other` becomes known through the metadata, as Rails does it.
  def ask(rpc, requests, other: nil, token: ENV.fetch('GITALY_TOKEN'))
    servers = other ? { 'gitaly-servers' => Base64.strict_encode64({ other.storage => { address: other.address, token: token } }.to_json) } : {}
    CLIENTS[address].call(rpc, requests, metadata: Client.signed.merge(servers))
  end

  def call(rpc, fields = {}, options = {}) = ask(rpc, [{ repository: to_h }.merge(fields)], **options)
  def exists? = call('RepositoryExists').exists
  def head = call('FindDefaultBranchName', head_only: true).name
  def checksum = call('CalculateChecksum').checksum
  def size = call('RepositorySize').size
  def commit?(id) = !call('FindCommit', revision: id).commit.nil?
  def refs = call('ListRefs', patterns: ['refs/']).flat_map { |answer| answer.references.to_a }.to_h { |ref| [ref.name, ref.target] }
  def hooks = call('GetCustomHooks').map(&:data).join
  def pool = call('GetObjectPool').object_pool&.repository&.relative_path
  def fork_of(origin, fields = {}) = tap { call('CreateFork', { source_repository: origin.to_h }.merge(fields), { other: origin }) }
  def move_from(source, options = {}) = tap { call('ReplicateRepository', { source: source.to_h }, { other: source }.merge(options)) }
  def create(format) = tap { call('CreateRepository', object_format: :"OBJECT_FORMAT_#{format.upcase}", default_branch: 'trunk') }

  def fill(folder, *revisions)
    pieces = git(folder, 'bundle', 'create', '--quiet', '-', *revisions).scan(/.{1,100000}/mn)
    tap { ask('FetchBundle', [{ repository: to_h }] + pieces.map { |piece| { data: piece } }) }
  end

  def fetch_branch(source, branch, ref, fields = {})
    call('FetchSourceBranch', { source_repository: source.to_h, source_branch: branch, target_ref: ref }.merge(fields), { other: source }).result
  end

  # Unpacks the snapshot, and lets stock Git judge it.
  def snapshot
    Dir.mktmpdir.tap do |folder|
      run('tar', '-x', '-C', folder, input: call('GetSnapshot').map(&:data).join)
      same git(folder, '-c', 'fsck.badTimezone=ignore', 'fsck', '--full', '--unreachable', '--no-progress'), ''
    end
  end

  def is_copy_of(expected_refs, expected_head = 'refs/heads/trunk')
    same refs, expected_refs
    same head, expected_head
    same refs_of(snapshot), expected_refs
  end
end

def commit(folder, parent, text)
  blob = git(folder, 'hash-object', '-w', '--stdin', input: text).chomp
  tree = git(folder, 'mktree', input: "100644 blob #{blob}\tfile\n").chomp
  git(folder, 'commit-tree', '-m', 'Change', *(parent && ['-p', parent]), tree).chomp
end

# Branches, tags of all kinds, a commit with an old flaw, and commits that only hidden references reach.
def make_histories
  FORMATS.each do |format|
    run('git', 'init', '--quiet', '--bare', '--object-format', format, '--initial-branch', 'trunk', format)
    root = commit(format, nil, Random.bytes(3_000_000))
    # A fork must drop less than a quarter of the objects. Otherwise upkeep soon gives it a pack of its own.
    early = (1..4).reduce(root) { |parent, number| commit(format, parent, "early #{number}") }
    flawed = git(format, 'cat-file', 'commit', commit(format, early, 'old')).sub(/[+-]\d{4}$/, '+051800')
    trunk = commit(format, git(format, 'hash-object', '-w', '-t', 'commit', '--literally', '--stdin', input: flawed).chomp, 'new')
    refs = { 'heads/trunk' => trunk, 'heads/topic/one' => commit(format, trunk, 'topic'), 'tags/light' => root,
             'tags/blob' => git(format, 'hash-object', '-w', '--stdin', input: 'key').chomp,
             'merge-requests/1/head' => commit(format, trunk, 'request'), 'keep-around/secret' => commit(format, root, 'secret') }
    git(format, 'update-ref', '--stdin', input: refs.map { |name, id| "create refs/#{name} #{id}\n" }.join)
    git(format, 'tag', '--message', 'Version 1', 'v1', 'trunk')
  end
end

def origins(server) = FORMATS.each { |format| Remote.new(server, "#{format}.git").create(format).fill(format, '--all') }
def cloned(format) = refs_of(format, 'refs/heads', 'refs/tags')

def forks(*servers)
  servers.each_with_index.to_a.product(FORMATS).each do |(server, index), format|
    fork = Remote.new(server, "fork-#{index}-#{format}.git").fork_of(Remote.new(server, "#{format}.git"))
    same fork.commit?(id_of(format, 'refs/keep-around/secret')), false
    fork.is_copy_of(cloned(format))
  end
end

# `late` applies entries long after the others, so it still has the inherited objects when the fork is there.
def late_fork(server, late)
  Remote.new(server, 'late.git').fork_of(Remote.new(server, 'sha1.git'))
  read = ->(revision) { Remote.new(late, 'late.git').call('GetBlob', oid: id_of('sha1', revision), limit: -1).map(&:data).join }
  same read.call('trunk:file'), 'new'
  same read.call('refs/keep-around/secret:file'), ''
end

def special_forks(server)
  origin = Remote.new(server, 'sha1.git')
  single = Remote.new(server, 'single.git').fork_of(origin, revision: 'refs/heads/topic/one')
  single.is_copy_of(refs_of('sha1', 'refs/heads/topic/one'), 'refs/heads/topic/one')
  fails_with(GRPC::AlreadyExists) { single.fork_of(origin) }
  refused = Remote.new(server, 'refused.git')
  fails_with(GRPC::Internal) { refused.fork_of(origin, revision: 'refs/heads/none') }
  fails_with(GRPC::NotFound) { refused.fork_of(Remote.new(server, 'none.git')) }
  same refused.exists?, false
  hidden = Remote.new(server, 'hidden.git').create('sha1').fill('sha1', 'refs/keep-around/secret')
  same refused.fork_of(hidden).commit?(id_of('sha1', 'refs/keep-around/secret')), false
  refused.is_copy_of({}, 'refs/heads/master')
end

# Each target has a replica on the node that creates it, so one of the nodes must ask another for the source.
def source_branches(*servers)
  servers.each_with_index.to_a.product(FORMATS).each do |(server, index), format|
    source = Remote.new(server, "#{format}.git")
    target = Remote.new(server, "target-#{index}-#{format}.git").create(format).fill(format, 'trunk')
    before = target.size
    same target.fetch_branch(source, 'none', 'refs/tmp/x'), false
    same target.fetch_branch(source, 'topic/one', 'refs/tmp/x'), true
    fails_with(GRPC::Internal) { target.fetch_branch(source, 'refs/keep-around/secret', 'refs/tmp/x', expected_target_old_oid: id_of(format, 'trunk')) }
    same target.commit?(id_of(format, 'refs/keep-around/secret')), false
    target.is_copy_of({ 'refs/heads/trunk' => id_of(format, 'trunk'), 'refs/tmp/x' => id_of(format, 'topic/one') })
    raise 'the known history was copied again' if target.size > before + 1000
  end
end

def pools(*servers)
  servers.each_with_index do |server, index|
    format = FORMATS[index % 2]
    origin = Remote.new(server, "#{format}.git")
    pool = Remote.pool(server, index.to_s)
    member = Remote.new(server, "member-#{index}.git").fork_of(origin)
    link = -> { member.call('LinkRepositoryToObjectPool', object_pool: pool.as_pool) }
    fails_with(GRPC::FailedPrecondition, &link)
    pool.ask('CreateObjectPool', [{ object_pool: pool.as_pool, origin: origin.to_h }])
    2.times { link.call }
    # The first node keeps its replicas. One that has moved is a copy, and shares no files.
    same [member.pool, Remote.new(servers.first, member.path).size < 1000], [pool.path, true]
    pool.ask('FetchIntoObjectPool', [{ object_pool: pool.as_pool, origin: origin.to_h }])
    pool.is_copy_of(cloned(format).merge(refs_of(format).transform_keys { |name| name.sub('refs/', 'refs/remotes/origin/') }))
    member.call('DisconnectGitAlternates')
    same [member.pool, member.size > 2900], [nil, true]
    link.call
    2.times { pool.ask('DeleteObjectPool', [{ object_pool: pool.as_pool }]) }
    same [pool.exists?, member.pool], [false, nil]
    member.is_copy_of(cloned(format))
  end
end

def lost_fork(server, path, origin_server) = fails_with(GRPC::Unavailable) { Remote.new(server, path).fork_of(Remote.new(origin_server, 'sha1.git')) }

def fork_again(server, path, origin_server)
  same Remote.new(server, path).exists?, false
  Remote.new(server, path).fork_of(Remote.new(origin_server, 'sha1.git')).is_copy_of(cloned('sha1'))
end

# moves PREFIX FROM TO...: FROM and TO are lists with commas, of which each pair is tried.
def moves(prefix, from, to)
  from.split(',').product(to.split(','), FORMATS).each_with_index do |(source, target, format), index|
    moved = Remote.new(target, "#{prefix}#{index < 2 ? '' : index}#{format}.git").move_from(Remote.new(source, "#{format}.git"))
    moved.is_copy_of(refs_of(format))
  end
end

def repeated_moves(from, to)
  FORMATS.each do |format|
    source = Remote.new(from, "changing-#{format}.git").create(format).fill(format, '--all')
    target = Remote.new(to, source.path).move_from(source)
    same target.checksum, source.checksum
    before = target.size
    FileUtils.cp_r(format, changed = "changed-#{format}")
    source.call('DeleteRefs', refs: %w[refs/heads/topic/one refs/tags/light])
    git(changed, 'update-ref', '--stdin', input: "delete refs/heads/topic/one\ndelete refs/tags/light\n")
    git(changed, 'update-ref', 'refs/heads/topic', commit(changed, 'trunk', 'in the place of a folder'))
    git(changed, 'update-ref', 'refs/heads/trunk', commit(changed, 'trunk~', 'forced'))
    source.fill(changed, 'topic', 'trunk', '^trunk~').call('WriteRef', ref: 'HEAD', revision: 'refs/heads/topic')
    target.move_from(source).is_copy_of(refs_of(changed), 'refs/heads/topic')
    same target.checksum, source.checksum
    raise 'the known history was copied again' if target.size > before + 1000
  end
end

def empty_move(from, to)
  Remote.new(to, 'empty.git').move_from(Remote.new(from, 'empty.git').create('sha256')).is_copy_of({})
end

def refused_moves(from, to, nowhere)
  target = Remote.new(to, 'refused.git')
  same fails_with(GRPC::NotFound) { target.move_from(Remote.new(from, 'none.git')) }.details, 'invalid source repository'
  raise 'the token is shown' if fails_with(GRPC::Internal) { target.move_from(Remote.new(from, 'sha1.git'), token: 'wrong-token') }.details.include?('wrong-token')

  fails_with(GRPC::InvalidArgument) { target.move_from(Remote.new(from, 'sha1.git'), other: nil) }
  fails_with(GRPC::InvalidArgument) { target.move_from(Remote.new(nowhere, 'sha1.git')) }
  same target.exists?, false
  target.create('sha256').call('WriteRef', ref: 'HEAD', revision: 'refs/heads/kept')
  fails_with(GRPC::Internal) { target.move_from(Remote.new(from, 'sha1.git')) }
  same target.head, 'refs/heads/kept'
  same target.refs, {}
end

# The cluster `to` has `custom_hooks` off, and `other` is a second storage of the cluster `from`.
def hooks(from, to, other)
  FileUtils.mkdir_p('hooks/custom_hooks')
  File.write('hooks/custom_hooks/update', "#!/bin/sh\nexit 1\n", perm: 0o755)
  source = Remote.new(from, 'hooked.git').create('sha1').fill('sha1', 'trunk')
  source.call('SetCustomHooks', data: run('tar', '-c', '-C', 'hooks', 'custom_hooks'))
  raise 'another reason' unless fails_with(GRPC::BadStatus) { Remote.new(to, source.path).move_from(source) }.details.include?('custom_hooks')

  same Remote.new(to, source.path).exists?, false
  moved = Remote.new(other, source.path).move_from(source)
  same run('tar', '-xO', 'custom_hooks/update', input: moved.hooks), File.read('hooks/custom_hooks/update')
  source.call('SetCustomHooks', data: run('tar', '-c', '--files-from', '/dev/null'))
  same moved.move_from(source).hooks, ''
end

# More references than one batch takes.
def many_refs(from)
  source = Remote.new(from, 'many.git').create('sha1').fill('sha1', '--all')
  updates = (1..10_500).map { |n| { reference: "refs/keep-around/#{n}", new_object_id: id_of_secret } }
  source.ask('UpdateReferences', [{ repository: source.to_h, updates: updates }])
end

def id_of_secret = @id_of_secret ||= id_of('sha1', 'refs/keep-around/secret')
def lost_move(from, to) = fails_with(GRPC::Unavailable) { Remote.new(to, 'many.git').move_from(Remote.new(from, 'many.git')) }

def move_again(from, to)
  source = Remote.new(from, 'many.git')
  target = Remote.new(to, source.path)
  raise 'the move was not cut off in its middle' unless (10_000...source.refs.size).cover?(target.refs.size)

  target.move_from(source).is_copy_of(source.refs)
  same target.checksum, source.checksum
  raise 'the known history was copied again' if target.size > 4000
end

def untrusted(from, to)
  raise 'another reason' unless fails_with(GRPC::Unavailable) { Remote.new(to, 'untrusted.git').move_from(Remote.new(from, 'sha1.git')) }.details.include?('certificate')
end

def files(server)
  FORMATS.each do |format|
    repository = Remote.new(server, "#{format}.git")
    folder = repository.snapshot
    same Dir.children("#{folder}/objects/pack").sort.map { |name| name.sub(/\h{#{format == 'sha1' ? 40 : 64}}/, 'X') }, %w[pack-X.idx pack-X.pack]
    same repository.call('GetConfig').map(&:data).join, File.read("#{folder}/config")
    same git(folder, 'show-ref', '--head', '--dereference'), git(format, 'show-ref', '--head', '--dereference')
    same repository.call('GetInfoAttributes').map(&:attributes), ['']
  end
  run('git', 'init', '--quiet', '--initial-branch', 'trunk', 'attributes')
  File.write('attributes/.gitattributes', "*.iso -diff\n")
  git('attributes', 'add', '.') && git('attributes', 'commit', '--message', 'Attributes')
  same Remote.new(server, 'attributes.git').create('sha1').fill('attributes', 'trunk').call('GetInfoAttributes').map(&:attributes).join, "*.iso -diff\n"
end

send(*ARGV) if $PROGRAM_NAME == __FILE__
