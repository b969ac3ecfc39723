# calls.rb ADDRESS PATH GROUP: compares the answers about the repository PATH with those of Git in the current directory.
require 'digest'
require 'open3'
require 'zlib'
require_relative 'client'

CLIENT = Client.new(ARGV.fetch(0))
REPOSITORY = { storage_name: 'default', relative_path: ARGV.fetch(1) }.freeze

def call(name, **fields) = CLIENT.call(name, [{ repository: REPOSITORY }.merge(fields)])
def items(name, list, **fields) = call(name, **fields).flat_map { |answer| answer[list.to_s].to_a }
def data(name, **fields) = call(name, **fields).map(&:data).join
def commits(name, **fields) = items(name, :commits, **fields).map(&:id)
def stored_refs = items('ListRefs', :references, patterns: ['refs/']).map { |ref| "#{ref.target} #{ref.name}" }

def git(*arguments, input: '')
  output, status = Open3.capture2('git', '-c', 'core.quotePath=false', *arguments, stdin_data: input, binmode: true)
  status.success? ? output : raise("git #{arguments.join(' ')} has failed")
end

def lines(command) = git(*command.split).lines(chomp: true)
def id(revision) = (@ids ||= {})[revision] ||= git('rev-parse', revision).chomp
def refs(pattern, format = '%(objectname) %(refname)') = git('for-each-ref', "--format=#{format}", *pattern.split).lines(chomp: true)
def blobs(revisions) = lines("rev-list --objects --no-object-names --filter=object:type=blob --filter-provided-objects #{revisions}")
def raw_changes(options) = lines("diff --raw --no-abbrev #{options} v1 main").map { |line| line.delete_prefix(':').split(/[ \t]/) }

def fill
  format = "OBJECT_FORMAT_#{lines('rev-parse --show-object-format').first.upcase}".to_sym
  same call('RepositoryExists').exists, false
  call('CreateRepository', default_branch: 'main', object_format: format)
  fails_with(GRPC::AlreadyExists) { call('CreateRepository') }
  same [call('RepositoryExists').exists, call('ObjectFormat').format, call('HasLocalBranches').value], [true, format, false]
  bundle = git('bundle', 'create', '--quiet', '-', '--all')
  CLIENT.call('FetchBundle', [{ repository: REPOSITORY, data: bundle[0, 100] }, { data: bundle[100..] }])
  same stored_refs, refs('refs/')
end

# Pages of two items add up to the whole list. The block makes the token from the last item, where the answer has none.
def check_pages(name, list, **fields)
  check("pages of #{name}") do
    whole = items(name, list, **fields)
    token = ''
    same whole.size > 2, true
    whole.each_slice(2) do |expected|
      answers = call(name, **fields, pagination_params: { page_token: token, limit: 2 })
      same answers.flat_map { |answer| answer[list.to_s].to_a }, expected
      token = block_given? ? yield(expected.last) : answers.map { |answer| answer.pagination_cursor&.next_cursor }.join
    end
  end
end

def read_pages
  check_pages('ListRefs', :references, patterns: ['refs/'], peel_tags: true, sort_by: { direction: :DESCENDING })
  check_pages('FindLocalBranches', :local_branches, sort_by: :UPDATED_DESC, &:name)
  check_pages('ListAllCommits', :commits) { |commit| commit['id'] }
  [false, true].each { |reverse| check_pages('ListCommits', :commits, revisions: ['--all'], reverse: reverse) }
  %i[DEFAULT TREES_FIRST].product([false, true]) do |sort, recursive|
    check_pages('GetTreeEntries', :entries, revision: 'main', path: '.', sort: sort, recursive: recursive)
  end
  check('pages of FindCommits') do
    same (0..5).flat_map { |offset| commits('FindCommits', revision: 'main', offset: offset, limit: 1) }, lines('rev-list main')
  end
end

def read_references
  branches = ->(all) { all.map { |branch| "#{branch.target_commit.id} #{branch.name}" } }
  check('HasLocalBranches') { same call('HasLocalBranches').value, true }
  check('FindDefaultBranchName') { same call('FindDefaultBranchName').name, 'refs/heads/main' }
  check('RefExists') { same(%w[main none].map { |name| call('RefExists', ref: "refs/heads/#{name}").value }, [true, false]) }
  check('FindBranch') do
    same call('FindBranch', name: 'topic').branch.target_commit.id, id('topic')
    same call('FindBranch', name: 'none').branch, nil
  end
  check('FindLocalBranches') do
    same branches[items('FindLocalBranches', :local_branches)], refs('refs/heads')
    same branches[items('FindLocalBranches', :local_branches, sort_by: :UPDATED_DESC)], refs('--sort=-committerdate refs/heads')
    page = { page_token: 'refs/heads/main', limit: 1 }
    same branches[items('FindLocalBranches', :local_branches, pagination_params: page)], refs('refs/heads/open')
  end
  check('FindAllBranches') do
    same items('FindAllBranches', :branches).map { |branch| branch.target.id }, refs('refs/heads refs/remotes', '%(objectname)')
  end
  check('FindAllRemoteBranches') { same branches[items('FindAllRemoteBranches', :branches, remote_name: 'up')], refs('refs/remotes') }
  check('ListRefs') do
    found = items('ListRefs', :references, patterns: ['refs/tags/'], peel_tags: true, sort_by: { direction: :DESCENDING })
    same found.map { |ref| "#{ref.name} #{ref.peeled_target}" }, refs('--sort=-refname refs/tags', '%(refname) %(*objectname)')
  end
  check('FindRefsByOID') { same call('FindRefsByOID', oid: id('topic')).refs.to_a, refs('--points-at=topic refs/heads refs/tags', '%(refname)') }
  check('ListBranchNamesContainingCommit') do
    same items('ListBranchNamesContainingCommit', :branch_names, commit_id: id('topic')), refs('--contains=topic refs/heads', '%(refname:short)')
  end
  check('ListTagNamesContainingCommit') do
    same items('ListTagNamesContainingCommit', :tag_names, commit_id: id('topic')), lines('tag --contains topic')
  end
  check('FindAllTags') { same items('FindAllTags', :tags).map { |tag| "#{tag.id} refs/tags/#{tag.name}" }, refs('refs/tags') }
  check('FindTag') do
    tag = call('FindTag', tag_name: 'v1').tag
    same [tag.id, tag.target_commit.id, tag.message.chomp, tag.tagger.name], [id('v1'), id('v1^{}'), 'Version 1', 'Committer']
    fails_with(GRPC::NotFound) { call('FindTag', tag_name: 'none') }
  end
  check('GetTagMessages') { same call('GetTagMessages', tag_ids: [id('v1')]).map(&:message).join.chomp, 'Version 1' }
  check('GetTagSignatures') do
    found = items('GetTagSignatures', :signatures, tag_revisions: [id('signed')])
    same found.map(&:content).join + found.map(&:signature).join, git('cat-file', 'tag', 'signed').chomp
    same found.first.signature.lines.first, "-----BEGIN PGP SIGNATURE-----\n"
  end
  check('CalculateChecksum') do
    sum = lines('show-ref --head').grep_v(%r{refs/remotes/}).map { |line| Digest::SHA1.hexdigest(line).hex }.reduce(:^)
    same call('CalculateChecksum').checksum.hex, sum
  end
end

def read_commits
  check('FindCommit') do
    found = call('FindCommit', revision: 'main').commit
    same [found.id, found.tree_id, found.parent_ids.to_a.join(' '), found.author.email, found.committer.date.seconds, found.subject].join('|'),
         lines('log -1 --format=%H|%T|%P|%ae|%ct|%s main').first
    same call('FindCommit', revision: 'topic', trailers: true).commit.trailers.map(&:to_h), [{ key: 'Changelog', value: 'added' }]
    same call('FindCommit', revision: 'none').commit, nil
    fails_with(GRPC::InvalidArgument) { call('FindCommit', revision: '--all') }
  end
  check('ListCommitsByOid') { same commits('ListCommitsByOid', oid: [id('topic'), id('main').tr('0-9a-f', '1'), id('main')]), [id('topic'), id('main')] }
  check('ListCommitsByRefName') do
    same items('ListCommitsByRefName', :commit_refs, ref_names: %w[refs/heads/topic refs/heads/none]).map { |one| one.commit.id }, [id('topic')]
  end
  check('ListAllCommits') { same commits('ListAllCommits').sort, lines('rev-list --all').sort }
  check('CheckObjectsExist') do
    same items('CheckObjectsExist', :revisions, revisions: [id('main'), 'v1', 'none']).map(&:exists), [true, true, false]
  end
  check('CommitIsAncestor') do
    same(%w[topic open].map { |name| call('CommitIsAncestor', ancestor_id: id(name), child_id: id('main')).value }, [true, false])
  end
  check('FindMergeBase') { same [call('FindMergeBase', revisions: %w[main open]).base], lines('merge-base main open') }
  check('GetCommitMessages') do
    same call('GetCommitMessages', commit_ids: [id('topic')]).map(&:message).join, git('log', '-1', '--pretty=format:%B', 'topic')
  end
  check('FilterShasWithSignatures') { same items('FilterShasWithSignatures', :shas, shas: [id('main'), id('sealed')]), [id('sealed')] }
  check('GetCommitSignatures') do
    found = call('GetCommitSignatures', commit_ids: [id('main'), id('sealed')])
    same found.map(&:signed_text).join, git('cat-file', 'commit', 'sealed').gsub(/^(gpgsig| ).*\n/, '')
    same found.map(&:signature).join.chomp, "-----BEGIN PGP SIGNATURE-----\nx\n-----END PGP SIGNATURE-----"
  end
end

def read_history
  check('ListCommits') do
    same commits('ListCommits', revisions: %w[--all --not topic]), lines('rev-list --all --not topic')
    same commits('ListCommits', revisions: %w[main], order: :TOPO, reverse: true), lines('rev-list --topo-order --reverse main')
    same commits('ListCommits', revisions: %w[main], commit_message_patterns: %w[^ren], ignore_case: true), lines('rev-list -i --grep=^ren main')
  end
  check('FindCommits') do
    same commits('FindCommits', revision: 'main', limit: 2, offset: 1), lines('rev-list --skip=1 -2 main')
    same commits('FindCommits', revision: 'main', limit: 9, first_parent: true), lines('rev-list --first-parent main')
    same commits('FindCommits', revision: 'main', limit: 9, paths: %w[new.txt], follow: true), lines('log --format=%H --follow main -- new.txt')
  end
  check('FindAllCommits') { same commits('FindAllCommits', revision: 'main', order: :DATE), lines('rev-list --date-order main') }
  check('CommitsByMessage') { same commits('CommitsByMessage', revision: 'main', query: 'TOPIC'), lines('rev-list -i --grep=TOPIC main') }
  check('CountCommits') do
    same call('CountCommits', revision: 'main').count, lines('rev-list main').size
    same call('CountCommits', revision: 'main', path: 'lib').count, lines('rev-list main -- lib').size
  end
  check('CountDivergingCommits') do
    found = call('CountDivergingCommits', from: 'main', to: 'open')
    same ["#{found.left_count}\t#{found.right_count}"], lines('rev-list --count --left-right main...open')
  end
  check('LastCommitForPath') { same [call('LastCommitForPath', revision: 'main', path: 'lib').commit.id], lines('rev-list -1 main -- lib') }
  check('ListLastCommitsForTree') do
    found = items('ListLastCommitsForTree', :commits, revision: 'main', path: '.', limit: 99)
    same found.to_h { |one| [one.path_bytes, [one.commit.id]] }, lines('ls-tree --name-only main').to_h { |path| [path, lines("rev-list -1 main -- #{path}")] }
  end
end

def read_trees
  entries = lambda do |**fields|
    items('GetTreeEntries', :entries, revision: 'main', **fields).map { |one| format("%06o %s %s\t%s", one.mode, one.type.downcase, one.oid, one.path).b }
  end
  check('GetTreeEntries') do
    same entries.call(path: 'lib'), lines('ls-tree main lib/')
    same entries.call(path: '.', recursive: true).sort, lines('ls-tree -r -t main').sort
  end
  check('ListFiles') { same items('ListFiles', :paths, revision: 'main'), lines('ls-tree -r --name-only main') }
  check('SearchFilesByName') { same items('SearchFilesByName', :files, ref: 'main', query: 'lib'), lines('ls-tree -r --name-only main lib') }
  check('SearchFilesByContent') do
    same call('SearchFilesByContent', ref: 'main', query: 'NEEDLE').map(&:match_data).join, git(*%w[grep -i -I -n --null -C2 NEEDLE main])
  end
  check('RawBlame') { same data('RawBlame', revision: 'main', path: 'lib/code.rb'), git(*%w[blame --porcelain main -- lib/code.rb]) }
  check('GetArchive') do
    tar = git('archive', '--prefix=p/', id('main'))
    same data('GetArchive', commit_id: id('main'), prefix: 'p', format: :TAR), tar
    same Zlib.gunzip(data('GetArchive', commit_id: id('main'), prefix: 'p', format: :TAR_GZ)).b, tar
  end
  check('GetFileAttributes') do
    found = call('GetFileAttributes', revision: 'main', attributes: %w[filter], paths: %w[a.iso]).attribute_infos
    same found.map { |one| one.to_h.values.join(': ') }, lines('check-attr filter a.iso')
  end
  check('CommitLanguages') do
    same call('CommitLanguages', revision: 'main').languages.map { |one| [one.name, one.bytes] }, [['Ruby', File.size('lib/code.rb')]]
  end
  check('FindLicense') { same call('FindLicense').to_h.values_at(:license_short_name, :license_path), %w[mit LICENSE] }
  check('CheckBlobsGenerated') do
    asked = %w[made.txt new.txt].map { |path| { revision: "main:#{path}", path: path.sub('made.txt', 'package-lock.json') } }
    same items('CheckBlobsGenerated', :blobs, blobs: asked).map(&:generated), [true, false]
  end
end

def read_blobs
  pointer = [[id('main:a.iso'), File.binread('a.iso')]]
  pointers = ->(name, **fields) { items(name, :lfs_pointers, **fields).map { |one| [one.oid, one.data] } }
  check('GetBlob') do
    same data('GetBlob', oid: id('main:large'), limit: -1), File.binread('large')
    same call('GetBlob', oid: id('main:large'), limit: 5).map { |one| [one.size, one.data] }, [[File.size('large'), File.binread('large', 5)]]
  end
  check('GetBlobs') do
    found = call('GetBlobs', revision_paths: %w[new.txt none].map { |path| { revision: 'main', path: path } }, limit: -1)
    same found.map { |one| [one.path, one.oid, one.data] }, [['new.txt', id('main:new.txt'), File.read('new.txt')], ['none', '', '']]
  end
  check('TreeEntry') do
    same data('TreeEntry', revision: 'main', path: "caf\xE9".b), git('show', "main:caf\xE9".b)
    fails_with(GRPC::NotFound) { call('TreeEntry', revision: 'main', path: 'none') }
    fails_with(GRPC::FailedPrecondition) { call('TreeEntry', revision: 'main', path: 'large', max_size: 10) }
  end
  check('ListBlobs') { same items('ListBlobs', :blobs, revisions: %w[main ^v1]).map(&:oid).sort, blobs('main ^v1').sort }
  check('ListAllBlobs') { same items('ListAllBlobs', :blobs).map(&:oid).sort, blobs('--all').sort }
  check('GetLFSPointers') { same pointers.call('GetLFSPointers', blob_ids: [id('main:new.txt'), id('main:a.iso')]), pointer }
  check('ListLFSPointers') { same pointers.call('ListLFSPointers', revisions: %w[main]), pointer }
  check('ListAllLFSPointers') { same pointers.call('ListAllLFSPointers'), pointer }
end

def read_diffs
  range = { left_commit_id: id('v1^{}'), right_commit_id: id('main') }
  hunks = ->(patch) { patch.split(/^(?=diff --git)/).map { |file| file[/^@@.*/m] }.join }
  check('RawDiff') { same data('RawDiff', **range), git(*%w[diff --full-index v1 main]) }
  patch = git(*%w[format-patch --stdout --no-signature -1 topic])
  check('RawPatch') { same data('RawPatch', left_commit_id: id('topic~1'), right_commit_id: id('topic')).sub(/^-- \n.*/m, ''), patch }
  check('CommitDiff') do
    found = call('CommitDiff', **range)
    same found.map { |one| [one.from_id, one.to_id, one.to_path] }, raw_changes('').map { |change| change.values_at(2, 3, -1) }
    same hunks[found.map { |one| "diff --git\n#{one.raw_patch_data}" }.join], hunks[git(*%w[diff v1 main])]
  end
  check('CommitDelta') do
    same items('CommitDelta', :deltas, **range).map { |one| [one.from_id, one.to_id, one.from_path, one.to_path] },
         raw_changes('').map { |change| change.values_at(2, 3, 5, -1) }
  end
  check('DiffStats') do
    same items('DiffStats', :stats, **range).map { |one| [one.additions, one.deletions] },
         lines('diff --numstat v1 main').map { |line| line.split("\t").first(2).map(&:to_i) }
  end
  check('CommitStats') do
    found = call('CommitStats', revision: 'topic')
    same ["#{found.additions}\t#{found.deletions}\tlib/code.rb"], lines('diff --numstat topic~1 topic')
  end
  check('FindChangedPaths') do
    trees = { left_tree_revision: id('v1^{tree}'), right_tree_revision: id('main^{tree}') }
    found = items('FindChangedPaths', :paths, requests: [{ tree_request: trees }])
    same found.map { |one| [one.new_blob_id, one.status[0], one.path] }, raw_changes('--no-renames').map { |change| change.values_at(3, 4, 5) }
  end
  check('GetRawChanges') do
    found = items('GetRawChanges', :raw_changes, from_revision: id('v1^{}'), to_revision: id('main'))
    same found.map { |one| one.operation[0] }, raw_changes('').map { |change| change[4][0] }
  end
  check('GetPatchID') do
    outside = git('-C', '..', 'patch-id', '--verbatim', input: git(*%w[diff topic~1 topic])) # SHA-1 in both formats.
    same call('GetPatchID', old_revision: 'topic~1', new_revision: 'topic').patch_id, outside.split.first
  end
  check('DiffBlobs') do
    pair = { left_blob: id('v1:lib/code.rb'), right_blob: id('main:lib/code.rb') }
    same call('DiffBlobs', blob_pairs: [pair]).map(&:patch).join, hunks[git('diff', *pair.values)]
  end
end

# The file "large" cannot be compressed, and is most of the repository.
def read_sizes
  about = ->(bytes) { same bytes.fdiv(File.size('large')).round, 1 }
  check('RepositorySize') { about[call('RepositorySize').size * 1024] }
  check('GetObjectDirectorySize') { about[call('GetObjectDirectorySize').size * 1024] }
  check('RepositoryInfo') { about[call('RepositoryInfo').objects.size] }
  check('ObjectsSize') { about[call('ObjectsSize', revisions: %w[main]).size] }
  check('Fsck') { same call('Fsck').error, '' }
end

def read_server
  check('ServerInfo') do
    found = CLIENT.call('ServerInfo', [{}])
    same ["git version #{found.git_version}"], lines('version')
    same found.storage_statuses.map { |one| [one.storage_name, one.readable, one.writeable, one.filesystem_id.empty?] }, [['default', true, true, false]]
  end
  check('DiskStatistics') { same CLIENT.call('DiskStatistics', [{}]).storage_statuses.map { |one| one.available.positive? }, [true] }
  check('ReadinessCheck') { same CLIENT.call('ReadinessCheck', [{}]).ok_response.nil?, false }
  check('ServerSignature') { same CLIENT.call('ServerSignature', [{}]).public_key, '' }
end

def read = %w[references commits history trees blobs diffs sizes server].each { |group| send("read_#{group}") }

def write
  before = stored_refs
  update = ->(name, old, new) { { reference: "refs/keep-around/#{name}", old_object_id: old, new_object_id: new } }
  zero = '0' * id('main').size
  call('WriteRef', ref: 'refs/keep-around/a', revision: id('topic'))
  call('UpdateReferences', updates: [update['a', id('topic'), id('main')], update['b', zero, id('open')]])
  fails_with(GRPC::Aborted) { call('UpdateReferences', updates: [update['c', zero, id('main')], update['a', id('topic'), id('open')]]) }
  fails_with(GRPC::BadStatus) { call('WriteRef', ref: 'refs/keep-around/a', revision: id('open'), old_revision: id('topic')) }
  same stored_refs - before, ["#{id('main')} refs/keep-around/a", "#{id('open')} refs/keep-around/b"]
  call('DeleteRefs', refs: %w[refs/keep-around/a refs/keep-around/b])
  same stored_refs, before
  call('WriteRef', ref: 'HEAD', revision: 'refs/heads/topic')
  same call('FindDefaultBranchName').name, 'refs/heads/topic'
  call('DeleteRefs', except_with_prefix: %w[refs/heads/])
  same stored_refs, refs('refs/heads')
end

def remove
  call('RemoveRepository')
  same call('RepositoryExists').exists, false
  fails_with(GRPC::NotFound) { call('FindCommit', revision: 'main') }
  fails_with(GRPC::NotFound) { call('RemoveRepository') }
  call('CreateRepository')
  same stored_refs, []
end

send(ARGV.fetch(2))
