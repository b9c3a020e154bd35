"""An operator reads a Deployment's change, and finds a deleted namespace, under a real control plane."""
from console.page import ConsolePage
from decoding.control_plane import ControlPlaneCase
from decoding.debian_schemas import debian_schemas


class Kubernetes(ControlPlaneCase):
    def setUp(self):
        schemas = debian_schemas("trixie")
        super().setUp()
        self.page = ConsolePage(self, f"--schemas {schemas}")

    def test_a_change_and_a_deletion_can_be_read(self):
        revision = self.sh("""kubectl patch deployment web -o jsonpath={.metadata.resourceVersion} \
            -p '{"spec": {"replicas": 3, "template": {"spec": {"containers": [{"name": "web", "image": "shop/web:1.5"}]}}}}'""")
        self.page.open(self.page.js("return location.origin") + f"/#key=/registry/deployments/shop/web&pane=history&rev={revision}")
        self.page.shows("#changes .diff", 'spec.template.spec.containers[web].image- "shop/web:1.4"+ "shop/web:1.5"')
        self.page.screenshots("deployment-diff")
        self.page.click_text("Value")
        self.assertIn("  replicas: 3\n", self.page.field())
        self.page.screenshots("deployment")

        self.sh("kubectl delete namespace shop")
        self.page.click_text("Back to now")
        self.page.enter("deployments/shop", "#search")
        self.page.click_text("Search the deleted keys", "a")
        self.page.shows("#changes summary", "deleted/registry/deployments/shop/web")
        self.page.js("document.querySelector('#changes details').open = true")
        self.page.shows("#changes del", "image: shop/web:1.5")
        self.page.enter("/shop", "#filter-text")
        self.page.shows("#changes summary", "deleted/registry/namespaces/shop")
        self.page.screenshots("deleted-namespace")
