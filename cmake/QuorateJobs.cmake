# Runs as many compilers as fit into the memory of the machine or container.
cmake_host_system_information(RESULT megabytes QUERY TOTAL_PHYSICAL_MEMORY)
# A container sees its own limit at the root of the cgroups, in version 2 or 1. "max" means none.
foreach(file /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes)
  if(EXISTS ${file})
    file(STRINGS ${file} bytes REGEX "^[0-9]+$")
    if(bytes)
      math(EXPR limit "${bytes} >> 20")
      if(limit LESS megabytes)
        set(megabytes ${limit})
      endif()
    endif()
  endif()
endforeach()

# A group of sources needs up to 2 GB. One more is left for Cargo and the linker.
# More jobs than cores only evict each other from the processor's caches.
cmake_host_system_information(RESULT jobs QUERY NUMBER_OF_LOGICAL_CORES)
math(EXPR fitting_jobs "(${megabytes} - 1000) / 2000")
if(fitting_jobs LESS 1)
  set(jobs 1)
elseif(fitting_jobs LESS jobs)
  set(jobs ${fitting_jobs})
endif()
set_property(GLOBAL APPEND PROPERTY JOB_POOLS compilers=${jobs})
set(CMAKE_JOB_POOL_COMPILE compilers)

# GCC collects its own garbage as if a machine had 1 GB. A larger heap saves time and changes no code.
math(EXPR megabytes_per_job "${megabytes} / ${jobs}")
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND megabytes_per_job GREATER 3500)
  add_compile_options(--param=ggc-min-heapsize=1572864)
endif()
