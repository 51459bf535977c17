"""Runs the commands of docs/operating/kubernetes.md. Without a kubelet, `kubectl exec` cannot work,
so its command goes straight into the pod's sandbox."""
import operator
import re
from pathlib import Path

from checks import eventually, expect
from programs import run

TOP = Path(__file__).resolve().parents[3]
EXEC = "kubectl exec deploy/operator -- "


class Manual:
    def __init__(self, in_operator):
        self.in_operator = in_operator
        text = (TOP / "docs/operating/kubernetes.md").read_text()
        self.sections = {part.partition("\n")[0]: part for part in text.split("\n## ")[1:]}
        # The script `run` has built the image by the first commands.
        self.left = {title: [line for line in re.findall(r"(?m)^    (\S.*)", part)
                             if not line.startswith(("scripts/", "buildah "))]
                     for title, part in self.sections.items()}
        Path("packaging").symlink_to(TOP / "packaging")

    def block(self, title):
        return re.search(r"(?s)```\w+\n(.*?)```", self.sections[title])[1]

    def follow(self, title, up_to=None):
        """Runs the section's next commands, up to the first that has `up_to`."""
        while self.left[title]:
            line = self.left[title].pop(0)
            if line.startswith(EXEC):
                command = line.removeprefix(EXEC)
                # The page says to repeat a restore while the hosts start.
                attempt = eventually if "restore" in command else operator.call
                attempt(self.in_operator, command)
            else:
                run("bash", "-ec", line)
            if up_to and up_to in line:
                return

    def expect_all_have_run(self):
        expect(not any(self.left.values()), f"these commands have not run: {self.left}")
