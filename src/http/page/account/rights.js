// What the caller may do, from the answer of the route `whoami`.
'use strict';

function scopeCovers(scope, name) {
  return scope === '*' || scope === name || (scope.endsWith('/') && name.startsWith(scope));
}

function scopesToCreateIn(caller) {
  return caller?.may_create ?? [];
}

function mayCreate(caller, name) {
  return scopesToCreateIn(caller).some((scope) => scopeCovers(scope, name));
}

function administers(caller, scope) {
  const {level, scope: limit} = caller.token_limits ?? {level: 'admin', scope: '*'};
  const isGranted = caller.grants?.some((grant) => grant.level === 'admin' && scopeCovers(grant.scope, scope));
  return caller.administrator || (level === 'admin' && scopeCovers(limit, scope) && Boolean(isGranted));
}

function mayPush(caller, name) {
  const allows = ({level, scope}) => level !== 'read' && scopeCovers(scope, name);
  const isWithinLimits = !caller?.token_limits || allows(caller.token_limits);
  return isWithinLimits && Boolean(caller?.administrator || caller?.grants?.some(allows));
}

function scopeName(scope) {
  return scope === '*' ? 'all repositories' : scope;
}

function scopeLink(scope) {
  if (scope === '*') {
    return scopeName(scope);
  }
  return link(scope.endsWith('/') ? repositoryLink(scope.slice(0, -1), 'prefix') : repositoryLink(scope), scope);
}

// The level of a token only limits the rights of its user.
function tokenLevelName(level, isOwn) {
  return level === 'admin' ? `all ${isOwn ? 'my' : 'its'} rights` : level;
}

function whereToCreate(caller) {
  const scopes = scopesToCreateIn(caller);
  if (scopes.length === 0) {
    return caller.token_limits ? 'You may not create repositories with this token.' :
                                 'You may not create repositories. An administrator can grant you write on a prefix.';
  }
  const place = (scope, i) => [i > 0 && ', ', scope.endsWith('/') ? 'below ' : 'as ', code(scope)];
  return [
    'You may create repositories ',
    scopes.includes('*') ? 'with any name' : scopes.map(place),
    caller.create_on_push ? ', also by pushing to a new name.' : '.',
  ];
}

function tokenLimits({token, token_limits: {level, scope}}) {
  return [
    `You signed in with the token ${token}, which is limited to `,
    level !== 'admin' && `${level} on `,
    scopeLink(scope),
    '.'
  ];
}

function rightsSection(caller) {
  const row = ({scope, level, through}) => listRow(
      span('badge', level),
      ' ',
      scopeLink(scope),
      through && through !== caller.user && span('faint', ` through ${through}`));
  const grants =
      caller.grants.length > 0 ? rowList('plain', caller.grants.map(row)) : paragraph('You have no grant yet.');
  return element(
      'section',
      {class: 'rights'},
      heading('Your rights'),
      caller.administrator ? paragraph('You are an administrator.') : grants,
      caller.token_limits && paragraph(tokenLimits(caller)),
      hint(whereToCreate(caller)),
      caller.grants.some(({scope}) => administers(caller, scope)) &&
          paragraph(link(serverLink('grants'), 'Manage grants')));
}
