# SPDX-License-Identifier: BSD-3-Clause
# Writes the revision of ${source} to ${out} as TROUPE_REVISION. Changes the file only if the revision has changed.
execute_process(COMMAND git -C ${source} describe --always --dirty --abbrev=7 --exclude *
  OUTPUT_VARIABLE revision OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET RESULT_VARIABLE failed)
if(failed OR NOT EXISTS ${source}/.git) # an archive may be unpacked inside of another repository
  set(revision unknown)
endif()
set(text "#define TROUPE_REVISION \"${revision}\"\n")
set(old "")
if(EXISTS ${out})
  file(READ ${out} old)
endif()
if(NOT old STREQUAL text)
  file(WRITE ${out} "${text}")
endif()
