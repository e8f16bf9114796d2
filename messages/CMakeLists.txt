# SPDX-License-Identifier: BSD-3-Clause
# Schemas, basic types and codecs. Only this folder and transport/ use crypto libraries.
file(GLOB schemas CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/schema/*.fbs)
set(wire_dir ${troupe_generated}/wire)
set(wire_headers)
foreach(schema ${schemas})
  get_filename_component(name ${schema} NAME_WE)
  add_custom_command(OUTPUT ${wire_dir}/${name}_generated.h
    COMMAND ${FLATC} --cpp --scoped-enums --cpp-std c++17 --no-includes -o ${wire_dir} ${schema}
    DEPENDS ${schemas} VERBATIM)
  list(APPEND wire_headers ${wire_dir}/${name}_generated.h)
endforeach()
add_custom_target(troupe_wire_headers DEPENDS ${wire_headers})
add_dependencies(troupe_wire_headers troupe_headers)
add_dependencies(troupe_interface troupe_wire_headers)

# Every node needs these. All other messages belong to the peer-to-peer services.
troupe_sources(sources .)
troupe_take(core sources types/ coding/crc32c "crypto/(base64|box|foreign_key|keys|random|sha256\\.|short_hash|web_token)"
  "codec/(content_id|frame_|hex|multibase|packed|peer_id_text|percent_|signing|traceparent|typed_text|utf8|uvarint)"
  "codec/(cut_|delivered_|identify|introduction_|peer_record|snapshot_|survey_)")
troupe_part(troupe_messages plain ${core})
troupe_part(troupe_p2p_messages plain ${sources})
