---
# This is the URL of the files of a release, or a directory with them on each machine.
starling_release: "{{ undef(hint='Set starling_release to the URL or the directory of a release.') }}"
# This host of the inventory lets the others in. If there is no cluster yet, it founds one.
starling_member: "{{ undef(hint='Set starling_member to the host that lets the others in.') }}"
# A new cluster gets the mesh, and all machines get its packages. An existing cluster needs `starling mesh on`.
starling_mesh: true
# These are settings of the agent, such as `cloud: auto` or `labels: rack=a`.
starling_settings:
  listen: 0.0.0.0:4601
