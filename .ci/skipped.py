"""Prints the skipped tests of pytest's JUnit report: a name, a tab and the reason on each line."""

import re
import sys
from xml.etree import ElementTree

for case in ElementTree.parse(sys.argv[1]).iter("testcase"):
    for skipped in case.findall("skipped"):
        name = "::".join(filter(None, (case.get("classname"), case.attrib["name"].split("[")[0])))
        # Of a whole module, only the text has the reason.
        in_text = re.search(r"Skipped: (.*).\)$", skipped.text or "")
        print(name, in_text[1] if in_text else skipped.attrib["message"], sep="\t")
