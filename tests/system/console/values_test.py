"""How the console shows and saves values that are not plain text, or that expire."""
from console.fixture import ConsoleCase
from console.page import ConsolePage
from decoding.samples import secret, toy, write_schemas
from harness.cluster import wait_for


class Values(ConsoleCase):
    def setUp(self):
        super().setUp()
        self.found_cluster(1)
        write_schemas(self.dir / "schemas")
        self.page = ConsolePage(self, "--schemas schemas")

    def test_objects_appear_by_field_and_secrets_only_on_request(self):
        self.store({b"toy": toy(b"red"), b"secret": secret(b"old"), b"sealed": b"k8s:enc:kms:v2:vault:\xff"})
        self.store({b"toy": toy(b"<img src=x>"), b"secret": secret(b"hunter")})
        self.page.choose("toy")
        self.assertIn('colour: "<img src=x>"', self.page.field())
        self.page.click_text("History")
        self.page.shows("#changes .diff", 'colour- "red"+ "<img src=x>"')
        self.page.choose("sealed")
        self.assertIn("encrypted by the API server with kms:v2:vault", self.page.field())
        for _ in range(2):
            self.page.choose("toy", "secret")
            for label in ("Text", "Hex", "History"):
                self.page.click_text(label)
            self.page.shows("#changes .diff", "data.password")
            self.assertNotRegex(self.page.field() + self.page.text("body"), "hunter|aHVudGVy|68 75")
            self.page.click_text("Show secret data")
            self.page.shows("#changes ins", "aHVudGVy")
            self.page.click_text("Value")
            self.page.click_text("Show secret data")
            self.assertIn("password: aHVudGVy", self.page.field())

    def test_any_bytes_can_be_read_as_text(self):
        cases = {"latin": (b"\xc3\xa4\ncaf\xe9", "ä\ncaf\\xe9", "\\xe9 at byte 6, in line 2, is not UTF-8"),
                 "mixed": (b"a\r\nb\n", "a\\x0d\nb\n", "line 1 ends with CR LF, but line 2 with LF"),
                 "zero": (b"word\0", "word\\x00", "\\x00 at byte 4, in line 1, is a control character")}
        self.store({key.encode(): case[0] for key, case in cases.items()} | dict.fromkeys((b"t", b"t ", b"t\\xff", b"t\xff"), b""))
        for key, (_, text, reason) in cases.items():
            self.page.choose(key)
            self.page.enter("typed")
            self.assertEqual(self.page.field(), text)
            self.page.shows("#form-note", reason)
        self.page.click_text("Hex")
        self.page.shows("#hex-margin", "0  word·")
        self.page.screenshots("hex")
        self.page.shows("#tree .label", "t\nt\\x20\nt\\x5cxff\nt\\xff")

    def test_a_large_text_opens_in_part_and_broken_json_needs_consent(self):
        self.store({b"large": b"line\n" * 4000, b"json": b"{}"})
        self.page.choose("large")
        self.page.enter("typed")
        self.assertEqual(self.page.field().count("line"), 3001)
        self.page.click_text("Save")
        self.page.click_text("Show all")
        self.assertEqual(self.page.field(), "line\n" * 4000)
        self.page.click_text("JSON")
        self.page.shows("#notice", "not JSON")
        self.page.choose("json")
        self.assertFalse(self.page.find("#notice").is_displayed())
        self.page.enter("{")
        for choice, result in (("Cancel", b"{}"), ("Save anyway", b"{")):
            self.page.click_text("Save")
            self.page.confirm(choice)
            self.assertEqual(self.stored()[b"json"][0], result)

    def test_the_time_left_runs_and_an_ended_lease_is_named(self):
        self.sh("kvctl put session v --ttl 1h; kvctl lease grant 3600 --id 7; kvctl put leader pg1 --lease 7")
        for key in ("session", "leader"):
            self.page.choose(key)
            self.page.shows("#time-left", "expires in 0:5")
            first = self.page.text("#time-left")
            wait_for(lambda: self.page.text("#time-left") < first, lambda: first)
        self.page.enter("pg2")
        self.sh("kvctl lease revoke 7")
        self.page.click_text("Save")
        self.page.shows("#dialog", "it will never expire")
        self.page.confirm(self.page.text("#dialog .main"))
        self.assertNotIn(b"leader", self.stored())
