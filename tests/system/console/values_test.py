"""How the console shows and saves values that are not plain text, or that expire."""
from console.page import PageCase
from decoding.samples import secret, toy, write_schemas
from harness.cluster import wait_for


class Values(PageCase):
    def setUp(self):
        super().setUp()
        self.found_cluster(1)
        write_schemas(self.dir / "schemas")
        self.open_page("--schemas schemas")

    def test_objects_appear_by_field_and_secrets_only_on_request(self):
        self.store({b"toy": toy(b"red"), b"secret": secret(b"old"), b"sealed": b"k8s:enc:kms:v2:vault:\xff"})
        self.store({b"toy": toy(b"<img src=x>"), b"secret": secret(b"hunter")})
        self.choose("toy")
        self.assertIn('colour: "<img src=x>"', self.field())
        self.click("History")
        self.shows("#changes .diff", 'colour- "red"+ "<img src=x>"')
        self.choose("sealed")
        self.assertIn("encrypted by the API server with kms:v2:vault", self.field())
        for _ in range(2):
            self.choose("toy", "secret")
            for label in ("Text", "Hex", "History"):
                self.click(label)
            self.shows("#changes .diff", "data.password")
            self.assertNotRegex(self.field() + self.text("body"), "hunter|aHVudGVy|68 75")
            self.click("Show secret data")
            self.shows("#changes ins", "aHVudGVy")
            self.click("Value")
            self.click("Show secret data")
            self.assertIn("password: aHVudGVy", self.field())

    def test_any_bytes_can_be_read_as_text(self):
        cases = {"latin": (b"\xc3\xa4\ncaf\xe9", "ä\ncaf\\xe9", "\\xe9 at byte 6, in line 2, is not UTF-8"),
                 "mixed": (b"a\r\nb\n", "a\\x0d\nb\n", "line 1 ends with CR LF, but line 2 with LF"),
                 "zero": (b"word\0", "word\\x00", "\\x00 at byte 4, in line 1, is a control character")}
        self.store({key.encode(): case[0] for key, case in cases.items()} | dict.fromkeys((b"t", b"t ", b"t\\xff", b"t\xff"), b""))
        for key, (_, text, reason) in cases.items():
            self.choose(key)
            self.enter("typed")
            self.assertEqual(self.field(), text)
            self.shows("#form-note", reason)
        self.click("Hex")
        self.shows("#hex-margin", "0  word·")
        self.screenshots("hex")
        self.shows("#tree .label", "t\nt\\x20\nt\\x5cxff\nt\\xff")

    def test_a_large_text_opens_in_part_and_broken_json_needs_consent(self):
        self.store({b"large": b"line\n" * 4000, b"json": b"{}"})
        self.choose("large")
        self.enter("typed")
        self.assertEqual(self.field().count("line"), 3001)
        self.click("Save")
        self.click("Show all")
        self.assertEqual(self.field(), "line\n" * 4000)
        self.click("JSON")
        self.shows("#notice", "not JSON")
        self.choose("json")
        self.assertFalse(self.page.find("#notice").is_displayed())
        self.enter("{")
        for choice, result in (("Cancel", b"{}"), ("Save anyway", b"{")):
            self.click("Save")
            self.confirm(choice)
            self.assertEqual(self.stored()[b"json"][0], result)

    def test_the_time_left_runs_and_an_ended_lease_is_named(self):
        self.sh("kvctl put session v --ttl 1h; kvctl lease grant 3600 --id 7; kvctl put leader pg1 --lease 7")
        for key in ("session", "leader"):
            self.choose(key)
            self.shows("#time-left", "expires in 0:5")
            first = self.text("#time-left")
            wait_for(lambda: self.text("#time-left") < first, lambda: first)
        self.enter("pg2")
        self.sh("kvctl lease revoke 7")
        self.click("Save")
        self.shows("#dialog", "it will never expire")
        self.confirm(self.text("#dialog .main"))
        self.assertNotIn(b"leader", self.stored())
