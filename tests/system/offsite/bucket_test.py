"""An off-site copy in a bucket of a real S3 server."""
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import parse_qs

from conditions.forms import kvctl_at
from harness.ports import reserve_ports
from offsite.buckets import BUCKET, KEY_ID, LOOPBACK, SECRET, SpoilingProxy, start_rclone, start_seaweedfs, use_bucket
from offsite.fixture import OffsiteCase


class Rclone(OffsiteCase):
    start_server = start_rclone

    def setUp(self):
        super().setUp()
        self.server_port = self.start_server()
        self.proxy = SpoilingProxy(self, self.server_port)
        use_bucket(self, self.proxy.port)
        self.found_cluster(1)

    def test_the_copy_heals_after_spoiled_requests_and_an_outage(self):
        self.proxy.share = 0.3
        self.start_uploader()
        for number in range(5):
            self.write(f"k{number}", "v" * 100_000)
            self.await_copied()
        self.proxy.is_away = True
        during = self.write("during", "the outage")
        self.await_metric("n1", "kvbus_offsite_age_seconds", lambda age: age > 2)
        last = self.write("k0", None)
        self.proxy.is_away = False
        self.await_copied()
        self.assert_restores(last)
        self.assert_restores(during, f"--rev {during}")
        self.assertIn("Verified 1 bases", self.sh(f"kvctl snapshot verify '{self.url}'"))

    def test_after_a_timeout_a_download_is_repeated_and_an_upload_takes_another_name(self):
        self.start_uploader()
        self.await_copied()
        self.proxy.stalls = {"PUT", "GET"}
        last = self.write("a", "1")
        self.assertIn("Verified 1 bases", self.sh(f"kvctl snapshot verify '{self.url}'"))
        self.await_copied()
        uploads = [path for method, path, _ in self.proxy.requests if method == "PUT"]
        self.assertEqual((self.proxy.stalls, len(uploads)), (set(), len(set(uploads))))
        self.assert_restores(last)

    def test_credentials_that_cannot_delete_are_enough(self):
        self.proxy.denies_deletes = True
        self.start_uploader(flags="--interval 100ms --keep 1s")
        while "old objects stay" not in self.log("uploader"):
            self.assertLess(self.write("k", str(len(self.changes))), 50_000, self.logs())
        last = self.write("k", "last")
        self.await_copied()
        self.assert_restores(last)

    def test_errors_name_their_cause(self):
        copy = f"{kvctl_at(self, 'n1')} offsite copy --recipient {self.recipient}"
        self.says(f"AWS_SECRET_ACCESS_KEY=wrong {copy} '{self.url}'", 3, "AWS_SECRET_ACCESS_KEY does not belong")
        self.says(f"AWS_ACCESS_KEY_ID=wrong {copy} '{self.url}'", 3, "does not know this AWS_ACCESS_KEY_ID")
        self.says(f"{copy} s3://missing", 3, "the bucket does not exist")
        self.says(f"AWS_ACCESS_KEY_ID= {copy} '{self.url}'", 3, "there are no credentials")
        self.says(f"kvctl snapshot restore s3://{BUCKET}/elsewhere --data-dir x", 3, "has no copy of a cluster")

    def test_a_profile_and_a_proxy_are_used(self):
        self.start_uploader()
        self.await_copied()
        (self.dir / ".aws").mkdir()
        (self.dir / ".aws/credentials").write_text(f"[dr]\r\naws_access_key_id = {KEY_ID}\r\naws_secret_access_key={SECRET}\r\n", encoding="utf-8-sig")
        (self.dir / ".aws/config").write_text(f"[profile dr]\nendpoint_url = http://{LOOPBACK}:{self.server_port}/\n")
        self.stop("uploader")
        self.proxy.requests.clear()
        for name in ("AWS_ENDPOINT_URL", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"):
            del self.env[name]
        self.assertIn("has 1 bases", self.sh(f"AWS_PROFILE=dr kvctl offsite list '{self.url}'"))
        self.assertEqual(self.proxy.requests, [])
        self.attempt(f"http_proxy=http://{LOOPBACK}:{self.proxy.port} kvctl offsite list '{self.url}?profile=dr'")
        self.assertRegex(self.proxy.requests[0][1], f"^http://{LOOPBACK}:{self.server_port}/{BUCKET}")

    def test_a_web_identity_token_is_exchanged_for_credentials(self):
        forms = []

        class TokenService(BaseHTTPRequestHandler):
            def do_POST(self):
                forms.append(parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode()))
                self.send_response(200)
                self.end_headers()
                self.wfile.write(f"<Credentials><SessionToken>a+b</SessionToken><SecretAccessKey>{SECRET}</SecretAccessKey><AccessKeyId>{KEY_ID}</AccessKeyId></Credentials>".encode())

        with HTTPServer((LOOPBACK, reserve_ports(1)), TokenService) as service:
            threading.Thread(target=service.handle_request, daemon=True).start()
            (self.dir / "token").write_text("a.b+c\n")
            variables = f"AWS_ACCESS_KEY_ID= AWS_WEB_IDENTITY_TOKEN_FILE=token AWS_ROLE_ARN=arn:aws:iam::1:role/r AWS_ENDPOINT_URL_STS=http://{LOOPBACK}:{service.server_port}"
            self.says(f"{variables} kvctl offsite list '{self.url}'", 3, "has no copy of a cluster")
        self.assertEqual([(form["Action"], form["WebIdentityToken"], form["RoleArn"]) for form in forms], [(["AssumeRoleWithWebIdentity"], ["a.b+c"], ["arn:aws:iam::1:role/r"])])


class Listing(OffsiteCase):
    def test_all_pages_are_read_from_a_server_with_a_private_authority(self):
        port = start_rclone(self, "--cert=peer.crt", "--key=peer.key")
        use_bucket(self, port, "site")
        self.env["AWS_ENDPOINT_URL"] = f"https://{LOOPBACK}:{port}"
        log = self.dir / "buckets" / BUCKET / "site" / f"{1:016x}-{2:016x}" / "log"
        log.mkdir(parents=True)
        for index in range(1, 2101):  # A page has 1,000 names.
            (log / f"{index:020}-{index}-{3:016x}-{3:016x}-4-{5:016x}.kva").touch()
        self.says(f"kvctl offsite list {self.url}", 3, "AWS_CA_BUNDLE names the file of a private authority")
        self.assertIn("0 bases and 2100 segments", self.sh(f"AWS_CA_BUNDLE=ca.crt kvctl offsite list {self.url}"))


class SeaweedFs(Rclone):
    start_server = start_seaweedfs
    test_a_web_identity_token_is_exchanged_for_credentials = None  # It accepts only the session tokens of its own service.
