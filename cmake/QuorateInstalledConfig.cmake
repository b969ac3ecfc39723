# Writes the shipped configuration, with the folders of the unit, to ${installed_config}. Also runs with `cmake -P`.
file(READ ${CMAKE_CURRENT_LIST_DIR}/../packaging/quorate.toml settings)

# Several tables have a key `socket`.
function(quorate_set_key table key value)
  string(REGEX REPLACE "(\n\\[${table}\\]\n(#[^\n]*\n)*)#${key} = \"\"" "\\1${key} = \"${value}\"" changed "${settings}")
  if(changed STREQUAL settings)
    message(FATAL_ERROR "packaging/quorate.toml lacks ${table}.${key}")
  endif()
  set(settings "${changed}" PARENT_SCOPE)
endfunction()

# From the end, because the search passes only comments.
quorate_set_key(ssh socket /run/quorate/ssh.sock)
quorate_set_key(server socket /run/quorate/admin.sock)
quorate_set_key(server data /var/lib/quorate)
file(CONFIGURE OUTPUT ${installed_config} CONTENT "${settings}" @ONLY)
