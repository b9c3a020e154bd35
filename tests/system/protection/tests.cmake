# Rules about users and members, protection across restarts, certificates, and the ways in which kvctl connects.
foreach(part certificates kvctl restart rules)
  kvbus_python_test(protection_${part} system -m unittest protection.${part}_test FIXTURES etcd)
endforeach()
kvbus_python_test(protection_control system-differential -m unittest protection.control_test FIXTURES etcd)
