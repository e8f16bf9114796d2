# SPDX-License-Identifier: BSD-3-Clause
# Runs page_test.py with a PATH that has no Chromium, and checks its exit code. PYTHON is the interpreter.
execute_process(COMMAND ${PYTHON} -c "import sys; print(sys.executable, end='')" OUTPUT_VARIABLE python) # not a wrapper
set(ENV{PATH} ${CMAKE_CURRENT_LIST_DIR})

function(expect ci expected)
  set(ENV{CI} ${ci})
  execute_process(COMMAND ${python} -B ${CMAKE_CURRENT_LIST_DIR}/page_test.py
    RESULT_VARIABLE code OUTPUT_VARIABLE output ERROR_VARIABLE output)
  if(NOT code EQUAL expected OR NOT output MATCHES "no Chromium")
    message(FATAL_ERROR "with CI=${ci} the exit code is ${code}, not ${expected}:\n${output}")
  endif()
endfunction()

expect(true 1)
expect(false 77)
