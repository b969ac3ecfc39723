# quorate::asio: the headers of Boost, and the parts of Asio that are not templates. These compile once, not in each unit.
# All code of one program must agree on that, so a target that uses Asio links this instead of Boost::headers.
find_package(Boost 1.81 CONFIG REQUIRED)
find_package(OpenSSL REQUIRED)

set(source ${PROJECT_BINARY_DIR}/generated/asio.cc)
file(CONFIGURE OUTPUT ${source} CONTENT "#include <boost/asio/impl/src.hpp>\n#include <boost/asio/ssl/impl/src.hpp>\n")
add_library(quorate_asio STATIC ${source})
target_compile_definitions(quorate_asio PUBLIC BOOST_ASIO_SEPARATE_COMPILATION)
target_link_libraries(quorate_asio PUBLIC Boost::headers PRIVATE quorate_options OpenSSL::SSL Threads::Threads)
add_library(quorate::asio ALIAS quorate_asio)
