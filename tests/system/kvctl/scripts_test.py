"""Scripts keep working, whatever their values, variables and parents."""
import os
import select
import signal
import socket

from .fixture import KvctlCase
from harness.cluster import PATIENCE, read_line, reserve_ports


class Scripts(KvctlCase):
    def test_any_value_behind_two_dashes(self):
        self.sh('while read k v; do kvctl put "$k" -- "$v"; done; kvctl append a -- -', b"a 1\nb -\nc\nd --\n")
        self.assertEqual(self.sh("kvctl get a e"), b"a\n1-\nb\n-\nc\n\nd\n--\n")
        self.assertEqual(self.sh("kvctl lock -- -name echo -n held"), b"held")

    def test_words_that_mean_something_to_the_parser(self):
        self.sh("kvctl put k ++ --prev-kv; kvctl put ++ get; kvctl put '[a,b]' {}", b"not this")
        self.assertEqual(self.sh("kvctl get --prefix ''"), b"++\nget\n[a,b]\n{}\nk\n++\n")
        self.assertEqual(self.sh("kvctl diff --rev 1 '[a,b]'"), b'+ "[a,b]" "{}"\n')

    def test_a_lease_id_passes_through_jq(self):
        self.sh("""id=$(kvctl lease grant 600 -w json | jq .ID)
                   kvctl put --lease $id a 1; kvctl put --lease $(printf %x $id) b 2
                   kvctl lease keep-alive --once $id; kvctl lease timetolive $id --keys | grep 'a b'
                   kvctl lease revoke $id""")
        self.assertEqual(self.sh("kvctl get a c"), b"")

    def test_defaults_count_where_they_fit(self):
        script = "kvctl export d/; kvctl diff --rev 1 d/; kvctl get d/k --print-value-only; kvctl repl <<< 'export d/'"
        self.sh("kvctl put d/k v")
        self.assertEqual(self.sh("export KVCTL_WRITE_OUT=table; " + script), self.sh(script))
        self.assertEqual(self.sh("KVCTL_WATCH_KEY=other kvctl watch d/k --rev 1 --count 1"), b"PUT\nd/k\nv\n")
        self.says("KVCTL_WRITE_OUT=table kvctl export k -w table", 128, "leave out -w")

    def test_empty_variables(self):
        self.sh("KVCTL_WRITE_OUT= KVCTL_HEX= KVCTL_DIAL_TIMEOUT= kvctl get k")
        self.says("kvctl put --ttl= 5 k", 128, '--ttl: ""')
        self.says("kvctl put k --file ''", 128, "--file", b"not this")
        self.says("kvctl get k --file ''", 128, "--file")
        self.says("kvctl snapshot save ''", 3, "empty")

    def test_a_misspelt_variable_is_told(self):
        self.says("KVCTL_ENDPOINT=x kvctl get k", 0, "KVCTL_ENDPOINT is ignored; did you mean KVCTL_ENDPOINTS?")
        self.sh("KVCTL_BIN=x KVCTL_FLAGS=y kvctl get k")

    def test_stdout_that_does_not_block(self):
        self.sh("kvctl put k", bytes(1 << 20))
        self.assertEqual(len(self.sh("kvctl get k", preexec_fn=lambda: os.set_blocking(1, False))), (1 << 20) + 3)

    def test_dial_timeout_waits_for_a_named_node(self):
        port = reserve_ports(2)
        waiting = []
        with socket.create_server(("127.0.0.1", port)) as early:
            early.settimeout(PATIENCE)
            for command in ["endpoint status", "endpoint health", "snapshot save late.kvb"]:
                waiting.append(self.start(f"kvctl --endpoints 127.0.0.1:{port} --dial-timeout 60s {command}"))
                early.accept()[0].close()
        self.start_node("late", port)
        self.assertEqual([process.wait(PATIENCE) for process in waiting], [0, 0, 0])

    def test_dial_timeout_ends_a_wait(self):
        port = reserve_ports(1)
        for command in ["watch k", "elect -l e", "history k --rev 1..2", "endpoint status"]:
            self.says(f"kvctl --endpoints 127.0.0.1:{port} --dial-timeout 20ms {command}", 2, str(port))

    def test_lock_timeout_holds_while_the_node_is_silent(self):
        self.node.send_signal(signal.SIGSTOP)
        self.addCleanup(self.node.send_signal, signal.SIGCONT)
        self.assertIn(self.attempt("kvctl --dial-timeout 60s lock --timeout 1s l true").returncode, [1, 2])


class Commands(KvctlCase):
    """Those that watch and lock run."""

    def test_a_dash_behind_the_key_is_still_stdin(self):
        self.sh("kvctl put -- k -", b"piped")
        self.assertEqual(self.value("k"), b"piped")

    def test_sigint_ends_a_lock_in_the_background(self):
        lock = self.start("env --ignore-signal=INT kvctl lock l")
        read_line(lock.stdout)
        lock.send_signal(signal.SIGINT)
        lock.wait(PATIENCE)
        self.assertEqual(self.sh("kvctl get --prefix l"), b"")

    def test_nohup(self):
        watch = self.start("nohup kvctl watch k --progress-notify --count 2")
        lock = self.start("nohup kvctl lock l sh -c 'echo; head -n 1'", start_new_session=True)
        read_line(watch.stdout), read_line(lock.stdout)
        watch.send_signal(signal.SIGHUP)
        os.killpg(lock.pid, signal.SIGHUP)
        self.sh("kvctl put k 1; kvctl put k 2")
        self.assertIn(b"PUT\nk\n2\n", watch.communicate(timeout=PATIENCE)[0])
        self.assertEqual(lock.communicate(b"alive\n", PATIENCE)[0], b"alive\n")

    def test_a_parent_that_ignores_or_blocks_signals(self):
        self.says("env --ignore-signal=CHLD kvctl lock l sh -c 'exit 9'", 9, "")
        lock = self.start("env --block-signal kvctl lock l")
        read_line(lock.stdout)
        lock.terminate()
        self.assertEqual(lock.wait(PATIENCE), 0)

    def test_a_watch_runs_its_command_for_any_value(self):
        values = [b"x" * 140_000, bytes(1 << 20), b"\0\xff\n"]
        for value in values:
            self.sh("kvctl put w/k", value)
        self.sh("kvctl put w/" + "\2" * 32766 + " v")
        done = self.attempt("kvctl watch --prefix w/ --rev 1 --count 4 -- sh -c 'cat $KVBUS_VALUE_FILE >> seen'")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn(b"KVBUS_WATCH_VALUE is too large", done.stderr)
        self.assertTrue((self.dir / "seen").read_bytes() == b"".join(values) + b"v")

    def test_an_election_with_any_value(self):
        for word, value in [("''", b""), ("++", b"++"), ("-- -", b"-"), ("$'\\xff'", b"\xff")]:
            processes = [self.start("kvctl elect e " + word), self.start("kvctl elect -l e")]
            for process in processes:
                read_line(process.stdout)
                self.assertEqual(read_line(process.stdout), value + b"\n")
            processes[0].terminate()
            processes[0].wait(PATIENCE)

    def test_what_a_command_started_ends_with_the_lock(self):
        for end, status in [(lambda _: self.clear(), 7), (lambda lock: lock.terminate(), 128 + signal.SIGTERM)]:
            lock = self.start("""kvctl lock l sh -c 'sh -c "echo \\$\\$; exec cat"; true'""")
            grandchild = os.pidfd_open(int(read_line(lock.stdout)))
            self.addCleanup(os.close, grandchild)
            end(lock)
            self.assertEqual(lock.wait(PATIENCE), status)
            self.assertTrue(select.select([grandchild], [], [], 0)[0], "it still runs")

    def test_a_command_that_cannot_be_ended_is_told(self):
        without_rights, as_nobody = "setpriv --bounding-set=-kill --inh-caps=-kill", "setpriv --reuid=65534"
        if self.attempt(f"{without_rights} {as_nobody} true").returncode != 0:
            self.skipTest("it takes root")
        lock = self.start(f"{without_rights} kvctl lock l {as_nobody} sh -c 'echo; exec cat'")
        read_line(lock.stdout)
        self.clear()
        self.assertEqual(lock.wait(PATIENCE), 7)
        self.assertIn(b"cannot end the command", lock.communicate(timeout=PATIENCE)[1])


class Words(KvctlCase):
    def test_the_nearest_word(self):
        for line, meant in [("--endpoint x get a", "--endpoints"), ("get -prefix v/", "--prefix"), ("gte a", "get"),
                            ("scan", "get --prefix --keys-only"), ("set a 1", "put"), ("member ls", "list"),
                            ("lease grnat 5", "grant"), ("help wacth", "watch"), ("get a -o json", "--write-out")]:
            with self.subTest(line):
                self.says("kvctl " + line, 128, f"did you mean {meant}?")

    def test_words_of_etcdctl(self):
        self.says("kvctl --keepalive-time=2s get k --keepalive-timeout 6s --debug", 0, "no effect")
        for line, reason in [("check perf --auto-defrag", "continuously"), ("alarm disarm", "go by themselves"),
                             ("get k --cacert ca.pem --endpoints tcp://127.0.0.1:4370", "no TLS")]:
            with self.subTest(line):
                self.says("kvctl " + line, 128, reason)
        for line in ("--user=root:secret get k", "user get root"):
            self.says("kvctl " + line, 4, "users and roles need keys")
