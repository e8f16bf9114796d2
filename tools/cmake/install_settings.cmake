# SPDX-License-Identifier: BSD-3-Clause
# Installs the settings of the service, unless there are some already. They belong into /etc, which is beside the
# prefix /usr, not below it.
string(REGEX REPLACE "/usr(/local)?/?$" "" root "${CMAKE_INSTALL_PREFIX}")
if(NOT EXISTS "$ENV{DESTDIR}${root}/etc/troupe/troupe.toml")
  file(INSTALL DESTINATION "${root}/etc/troupe" TYPE FILE FILES "${CMAKE_CURRENT_LIST_DIR}/../systemd/troupe.toml")
endif()
