# requests.rb ADDRESS RAILS GROUP: how a call relates to its transaction. The current directory is a clone of project.git.
require_relative 'client'

CLIENT = Client.new(ARGV.fetch(0))
RAILS = ARGV.fetch(1)
REPOSITORY = { storage_name: 'default', relative_path: 'project.git', gl_repository: 'project-1' }.freeze
USER = { gl_id: 'user-1', gl_username: 'ann', name: 'Ann', email: 'ann@example.org' }.freeze
OLD, NEW = `git rev-parse main~1 main`.split

def at(path, **fields) = REPOSITORY.merge(relative_path: path, **fields)
def call(name, **fields) = CLIENT.call(name, [{ repository: REPOSITORY }.merge(fields)])
def values(prefix, **fields) = call('ListRefs', patterns: [prefix], **fields).flat_map { |answer| answer.references.map(&:target) }
def has?(id) = call('CheckObjectsExist', revisions: [id]).first.revisions.first.exists
def refusal(status = GRPC::InvalidArgument, &block) = fails_with(status, &block).details

def targets
  { nil => 'repository not set', at('project.git', storage_name: '') => 'storage name not set', at('') => 'repository path not set',
    at('project.git', storage_name: 'none') => 'storage name not found' }.each do |repository, reason|
    same refusal { call('WriteRef', repository: repository, ref: 'refs/heads/x', revision: NEW) }[0, reason.size], reason
  end
  fails_with(GRPC::Internal) { CLIENT.call('UpdateReferences', []) }
  fails_with(GRPC::Unimplemented) { CLIENT.raw('/gitaly.PartitionService/BackupPartition', ['']).to_a }
end

def failures
  good = { reference: 'refs/failed/good', new_object_id: NEW }
  fails_with(GRPC::Internal) { call('WriteRef', ref: 'refs/heads/main', revision: OLD, old_revision: OLD) }
  fails_with(GRPC::Aborted) { call('UpdateReferences', updates: [good, { reference: 'refs/heads/main', old_object_id: OLD, new_object_id: OLD }]) }
  fails_with(GRPC::BadStatus) { call('UpdateReferences', updates: [good, { reference: 'refs/failed/bad', new_object_id: '1' * 40 }]) }
  same [values('refs/failed/'), values('refs/heads/main')], [[], [NEW]]
end

# A writer moves many references at once, back and forth. No read sees a mixture.
def snapshots
  move = ->(id) { call('UpdateReferences', updates: (1..1000).map { |number| { reference: "refs/notes/#{number}", new_object_id: id } }) }
  checksums = [OLD, NEW].map { |id| move[id] && call('CalculateChecksum').checksum }
  writer = Thread.new { ([OLD, NEW] * 5).each(&move) }
  loop do
    same checksums.include?(call('CalculateChecksum').checksum), true
    same values('refs/notes/').tally.values, [1000]
    break unless writer.alive?
  end
  writer.join
end

def quarantines
  File.write("#{RAILS}/refuse", 'No')
  commit = [{ header: { repository: REPOSITORY, user: USER, branch_name: 'main', commit_message: 'Refused' } },
            { action: { header: { action: :CREATE, file_path: 'new' } } }]
  { 'UserCreateTag' => [{ repository: REPOSITORY, user: USER, tag_name: 'v1', target_revision: NEW, message: 'Refused' }],
    'UserCommitFiles' => commit }.each do |name, requests|
    fails_with(GRPC::PermissionDenied) { CLIENT.call(name, requests) }
    asked = JSON.parse(File.readlines("#{RAILS}/allowed").last)
    same [asked['env'].include?('objects/quarantine-'), has?(asked['changes'].split[1])], [true, false]
  end
ensure
  File.delete("#{RAILS}/refuse")
end

def directories
  write = ->(**fields) { call('WriteRef', repository: REPOSITORY.merge(fields), ref: 'refs/placed/x', revision: NEW) }
  same refusal { write.call(git_object_directory: 'objects/incoming') }, 'a write cannot name a quarantine'
  same values('refs/placed/'), []
  write.call(git_alternate_object_directories: ['objects/none'])
  same values('refs/placed/'), [NEW]
end

def second_repositories
  call('CreateRepository', repository: at('target.git'))
  fetch = ->(source) { call('FetchSourceBranch', repository: at('target.git'), source_repository: source, source_branch: 'main', target_ref: 'refs/got') }
  fails_with(GRPC::BadStatus) { fetch[nil] }
  same values('refs/', repository: at('target.git')), []
  same [fetch[REPOSITORY].result, values('refs/', repository: at('target.git'))], [true, [NEW]]
end

def pools
  pool = { repository: at("@pools/aa/aa/#{'a' * 64}.git") }
  fails_with(GRPC::InvalidArgument) { call('LinkRepositoryToObjectPool') }
  same call('GetObjectPool').object_pool, nil
  CLIENT.call('CreateObjectPool', [{ object_pool: pool, origin: REPOSITORY }])
  call('LinkRepositoryToObjectPool', object_pool: pool)
  same call('GetObjectPool').object_pool.repository.relative_path, pool[:repository][:relative_path]
end

def forks
  %w[default other].each do |storage|
    fork = at('fork.git', storage_name: storage)
    call('CreateFork', repository: fork, source_repository: REPOSITORY)
    same values('refs/heads/', repository: fork), [NEW]
  end
end

send(ARGV.fetch(2))
