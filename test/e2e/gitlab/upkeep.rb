# upkeep.rb ADDRESS PATH GROUP [ARGUMENT...]: housekeeping and held objects. The current directory is a clone of PATH.
require 'open3'
require_relative 'client'

CLIENT = Client.new(ARGV.fetch(0))
REPOSITORY = { storage_name: 'default', relative_path: ARGV.fetch(1) }.freeze
USER = { gl_id: 'user-1', gl_username: 'ann', name: 'Ann', email: 'ann@example.org' }.freeze

def call(name, **fields) = CLIENT.call(name, [{ repository: REPOSITORY }.merge(fields)])
def data(name, **fields) = call(name, **fields).map(&:data).join
def names(**fields) = call('ListRefs', patterns: ['refs/'], **fields).flat_map { |answer| answer.references.map(&:name) }
def has?(id, **fields) = call('CheckObjectsExist', revisions: [id], **fields).first.revisions.first.exists

def git(*arguments, input: '')
  output, status = Open3.capture2('git', *arguments, stdin_data: input, binmode: true)
  status.success? ? output : raise("git #{arguments.join(' ')} has failed")
end

def id(revision) = git('rev-parse', revision).chomp

def squash(message)
  puts call('UserSquash', user: USER, author: USER, start_sha: id('main~2'), end_sha: id('main'), commit_message: message,
                          timestamp: { seconds: 1_700_000_000 }).squash_sha
end

# Commits a copy of a blob of the clone.
def commit_file(blob)
  header = { repository: REPOSITORY.merge(gl_repository: 'project-1'), user: USER, branch_name: 'main', commit_message: 'copy' }
  CLIENT.call('UserCommitFiles', [{ header: header },
                                  { action: { header: { action: :CREATE, file_path: 'copy' } } },
                                  { action: { content: git('cat-file', 'blob', blob) } }])
end

def hidden(commit)
  same has?(commit), true
  check('ListRefs') { same names, ['refs/heads/main'] }
  check('RefExists') { same call('RefExists', ref: "refs/quorate/held/#{commit}").value, false }
  check('FindRefsByOID') { same call('FindRefsByOID', oid: commit, ref_patterns: ['refs/']).refs.to_a, [] }
  ['--all', '--glob=refs/*'].each do |all|
    check(all) { same call('ListCommits', revisions: [all]).flat_map { |answer| answer.commits.map(&:id) }, git('rev-list', 'main').split }
  end
  %w[InfoRefsUploadPack InfoRefsReceivePack].each do |name|
    check(name) { same data(name, git_config_options: ['transfer.hideRefs=!refs']).scan(%r{\h refs/([\w/]+)}).flatten, ['heads/main'] }
  end
  %w[CreateBundle GetSnapshot].each do |name|
    check(name) { same(data(name).then { |bytes| [bytes.include?('refs/heads/main'), bytes.include?('refs/quorate')] }, [true, false]) }
  end
  check('DeleteRefs') { call('DeleteRefs', except_with_prefix: ['refs/heads/']) }
end

def lacks(commit, path) = same(has?(commit, repository: REPOSITORY.merge(relative_path: path)), false)

def fork_without(commit)
  fork = REPOSITORY.merge(relative_path: 'fork.git')
  call('CreateFork', repository: fork, source_repository: REPOSITORY)
  same names(repository: fork), ['refs/heads/main']
  lacks(commit, 'fork.git')
end

# A bundle brings a commit for refs/tmp/NAME, and a blob that nothing names. Returns both ids after the reference is deleted.
def leave_behind(name)
  commit = git('commit-tree', '-m', name, 'main:').chomp
  blob = git('hash-object', '-w', '--stdin', input: name).chomp
  pack = git('pack-objects', '--quiet', '--stdout', input: "#{commit}\n#{blob}\n")
  call('FetchBundle', data: "# v2 git bundle\n#{id('main')} refs/heads/main\n#{commit} refs/tmp/#{name}\n\n".b + pack)
  call('DeleteRefs', refs: ["refs/tmp/#{name}"])
  [commit, blob]
end

def housekeeping(name)
  { 'PruneUnreachableObjects' => {}, 'OptimizeRepository' => { strategy: :STRATEGY_EAGER } }.each do |rpc, fields|
    recent, unnamed = leave_behind("#{name}-#{rpc}")
    same has?(recent), true
    call('OptimizeRepository')
    before = call('CalculateChecksum').checksum
    call(rpc, **fields)
    same [call('CalculateChecksum').checksum, has?(recent), has?(unnamed)], [before, true, false]
  end
  fails_with(GRPC::InvalidArgument) { call('OptimizeRepository', strategy: 12) }
  fails_with(GRPC::Unimplemented) { call('OptimizeRepository', strategy: :STRATEGY_OFFLOADING) }
end

def replicas(leader, *nodes)
  answer = call('RepositoryReplicas')
  checksum = call('CalculateChecksum').checksum
  same answer.primary.repository.storage_name, "node-#{leader}"
  same [answer.primary, *answer.replicas].map { |one| [one.repository.storage_name, one.checksum] }.sort,
       (nodes.sort.map { |node| ["node-#{node}", checksum] })
end

send(*ARGV.drop(2))
