# cmake -DIN=FILE -DOUT=FILE -P ListBytes.cmake: writes the bytes of a file as the elements of a C++ array.
file(READ ${IN} bytes HEX)
string(REGEX REPLACE "(..)" "0x\\1,\n" bytes "${bytes}")
file(WRITE ${OUT} "${bytes}")
