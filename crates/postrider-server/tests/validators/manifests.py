"""Validates the manifests of a kustomization, and prints them as JSON by kind."""

import json
import sys
from pathlib import Path

import kubernetes_validate
import yaml

directory = Path(sys.argv[1])
names = yaml.safe_load((directory / "kustomization.yaml").read_text())["resources"]
manifests = [yaml.safe_load((directory / name).read_text()) for name in names]
for manifest in manifests:
    for version in ("1.30", "1.37"):
        kubernetes_validate.validate(manifest, version, strict=True)
json.dump({manifest["kind"]: manifest for manifest in manifests}, sys.stdout)
