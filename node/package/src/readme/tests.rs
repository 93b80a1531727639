use std::fs;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use tempfile::TempDir;

use super::warnings::front_page_warnings;
use super::*;

const SVG: &str = r#"<?xml version="1.0"?><svg xmlns="http://www.w3.org/2000/svg" viewBox="5 5 40 20"
    width='9"><script>' onload="alert(1)"><image href="https://a.example/b.png"/></svg>"#;

fn png(side: u32) -> Vec<u8> {
    let side = side.to_be_bytes();
    [b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR".as_slice(), &side, &side, &[8, 2, 0, 0, 0]].concat()
}

fn package(files: &[(&str, &[u8])]) -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    for (name, bytes) in files {
        let path = dir.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, bytes).unwrap();
    }
    dir
}

/// Writes the tree as `tag[attributes](children)`. A picture is `img[description]()`.
fn outline(elements: &[ReadmeElement]) -> String {
    let one = |it: &ReadmeElement| {
        if it.tag == "text" {
            return it.text.clone().unwrap();
        }
        let attributes = [
            it.text.clone(),
            if it.tag == "a" { it.url.clone() } else { None },
            it.target.as_ref().map(|name| format!("#{name}")),
            it.id.as_ref().map(|name| format!("id={name}")),
            it.align.clone(),
            it.width.clone(),
            it.height.as_ref().map(|height| format!("height={height}")),
            it.columns.map(|count| format!("columns={count}")),
            it.rows.map(|count| format!("rows={count}")),
            it.open.map(|_| "open".into()),
        ];
        let attributes = Vec::from_iter(attributes.into_iter().flatten()).join(" ");
        let attributes = if attributes.is_empty() { attributes } else { format!("[{attributes}]") };
        format!("{}{attributes}({})", it.variant.as_ref().unwrap_or(&it.tag), outline(&it.children))
    };
    elements.iter().map(one).collect()
}

/// Returns the page, and the losses as `Reason: name name`.
fn page(source: &str, dir: &Path) -> (String, Vec<String>) {
    let (document, losses) = parse(source, dir);
    assert_fits_the_explorer(&document, "", 1);
    let lost = losses
        .0
        .into_iter()
        .map(|(loss, names)| format!("{loss:?}: {}", Vec::from_iter(names).join(" ")));
    (outline(&document), lost.collect())
}

/// The explorer drops other tags, deeper elements, and what is not a row in a table.
fn assert_fits_the_explorer(elements: &[ReadmeElement], parent: &str, depth: usize) {
    let known = "text p h1 h2 h3 h4 h5 h6 blockquote pre code ul ol li table thead tr td em strong \
                 del br hr a img";
    for element in elements {
        let tag = element.tag.as_str();
        assert!(depth <= 16 && known.split(' ').any(|it| it == tag), "{element:?}");
        assert!(parent != "table" || tag == "tr" || tag == "thead", "{element:?}");
        let scheme = if tag == "img" { "data:image/" } else { "https://" };
        assert!(element.url.as_ref().is_none_or(|url| url.starts_with(scheme)), "{element:?}");
        assert_fits_the_explorer(&element.children, tag, depth + 1);
    }
}

#[track_caller]
fn assert_complete(cases: &[(&str, &str)]) {
    let dir = package(&[("a.png", &png(8))]);
    for (source, expected) in cases {
        assert_eq!(page(source, dir.path()), (expected.to_string(), Vec::new()), "{source}");
    }
}

#[test]
fn markdown_has_the_extensions_of_github() {
    assert_complete(&[
        (
            "A|B\n-|-:\n**x**|`y`",
            "table(thead(td(A)td[right](B))tr(td(strong(x))td[right](code(y))))",
        ),
        ("- [x] a\n- [ ] b", "ul(li(☑ a)li(☐ b))"),
        ("> [!NOTE]\n> a", "blockquote(p(strong(Note))p(a))"),
        ("a[^1]\n\n[^1]: b", "p(asup(a[#fn-1](1)))blockquote(p(a[id=fn-1]()strong(1))p(b))"),
        (":rocket: `:rocket:` 1:100:1 :nothing:", "p(🚀 code(:rocket:) 1:100:1 :nothing:)"),
        ("$5/$10", "p($5/$10)"),
    ]);
}

#[test]
fn layout_tags_become_elements() {
    assert_complete(&[
        (
            "<div align=\"center\">\n\n# A\n\nb<br>c\n\n<p align=right>d</p>\n</div>\n\ne",
            "h1[id=a center](A)p[center](bbr()c)p[right](d)p(e)",
        ),
        ("<H1 ALIGN='center'>A &amp; B&nbsp;&copy;</h2>c", "h1[id=a--b center](A & B\u{a0}©)p(c)"),
        (
            "<details open>\n<summary><b>A</b></summary>\n\n- b\n</details>\n\nc",
            "details[open](summary(strong(A))ul(li(b)))p(c)",
        ),
        ("<details><summary>A</summary>\n\nb</details>\n\nc", "details(summary(A)p(b))p(c)"),
        ("H<sub>2</sub>O<sup>1</sup> <kbd>Esc</kbd>", "p(Hsub(2)Osup(1) kbd(Esc))"),
        ("<font size=4>a</font> <b>b\n\nc</b>", "p(a strong(b))p(c)"),
        ("<pre>a\n  b</pre>", "pre(a\n  b)"),
        ("<ol start=3>\n<li>a<li>b</ol>", "ol[3](li(a)li(b))"),
        ("Use <your key> as List<String>.", "p(Use <your key> as List<String>.)"),
    ]);
}

#[test]
fn html_tables_get_rows_and_cells() {
    assert_complete(&[
        (
            "<table><caption>T</caption>\n<thead><tr><th colspan=2>A</thead>\n\
             <tbody><tr><th rowspan=2>b<td align=center>c<tr><td>d</table>",
            "p(T)table(thead(th[columns=2](A))tr(th[rows=2](b)td[center](c))tr(td(d)))",
        ),
        ("<table>\n<td>\n\n*a*\n\n</td> <td>b</td></table>", "table(tr(td( p(em(a)))td(b)))"),
        ("<td>a</td>", "p(a)"),
        ("<table><td id=a>b</table>", "table(tr(td(a[id=a]()b)))"),
    ]);
}

#[test]
fn comments_and_front_matter_leave_no_markup() {
    assert_complete(&[
        ("<!-- a\n\nb -->\n# C <!-- omit in toc -->", "h1[id=c-](C )"),
        ("<p>a<!-- b\n\n![c](lost.png)\n\nd --> e", "p(a e)"),
        (
            "---\nlicense: mit\ntags:\n- a\n- b\n---\nc",
            "details(summary(Metadata)table(tr(th(license)td(mit))tr(th(tags)td(a, b))))p(c)",
        ),
        ("---\nA\n---\nb", "hr()h2[id=a](A)p(b)"),
    ]);
}

#[test]
fn links_lead_to_https_addresses_and_to_anchors() {
    assert_complete(&[
        ("<a href='//a.example'>b</a>", "p(a[https://a.example](b))"),
        (
            "(https://a.example/b_(c)), www.a.example. `https://a.example`",
            "p((a[https://a.example/b_(c)](https://a.example/b_(c))), \
             a[https://www.a.example](www.a.example). code(https://a.example))",
        ),
        ("[https://a.example](https://b.example)", "p(a[https://b.example](https://a.example))"),
        (
            "[a](#Set-up) [b](#set-up-1) [c](#%E4%B8%AD) [d](#)\n# Set up!\n# Set up\n<a name=中></a>",
            "p(a[#set-up](a) a[#set-up-1](b) a[#中](c) a[#top](d))\
             h1[id=set-up](Set up!)h1[id=set-up-1](Set up)a[id=中]()",
        ),
    ]);
}

#[test]
fn pictures_are_found_as_github_finds_them() {
    let gif = b"GIF89a\x08\0\x08\0\0\0\0;";
    let dir = package(&[("docs/中 a.png", &png(8)), ("b.gif", gif)]);
    let source = format!(
        "![a](/docs/%E4%B8%AD%20a.png?raw=true) ![b](./docs/../b.gif#gh-light-mode-only) \
         <picture><img\n  src='docs/中 a.png' alt=c width=40px height=9></picture> \
         <img src=b.gif alt=d height=20 width='1;x'> ![e](data:image/png;base64,{})",
        STANDARD.encode(png(8))
    );
    let expected = "p(img[a]() img[b]() img[c 40]() img[d height=20]() img[e]())";
    assert_eq!(page(&source, dir.path()), (expected.into(), Vec::new()));

    let (document, _) = parse("![](b.gif)", dir.path());
    let expected = format!("data:image/gif;base64,{}", STANDARD.encode(gif));
    assert_eq!(document[0].children[0].url, Some(expected));
}

#[test]
fn an_svg_is_only_a_picture_within_a_frame_of_our_own() {
    let dir = package(&[("a.svg", SVG.as_bytes())]);
    let (document, _) = parse("![](a.svg)", dir.path());
    let url = document[0].children[0].url.as_ref().unwrap();
    let frame = STANDARD.decode(url.strip_prefix("data:image/svg+xml;base64,").unwrap()).unwrap();
    let expected = format!(
        r#"<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 40 20"><image width="100%" height="100%" href="data:image/svg+xml;base64,{}"/></svg>"#,
        STANDARD.encode(SVG)
    );
    assert_eq!(String::from_utf8(frame).unwrap(), expected);
}

#[test]
fn only_shown_pictures_use_up_the_limits() {
    let padded = |mebibytes: usize| [png(8), vec![0; mebibytes << 20]].concat();
    let dir = package(&[("huge.png", &padded(8)), ("big.png", &padded(3)), ("a.png", &png(4_000))]);
    let badges: String = (0..100).map(|n| format!("![](https://a.example/{n}.svg)")).collect();
    let source =
        format!("![](huge.png){badges}{}{}", "![b](big.png)".repeat(3), "![a](a.png)".repeat(4));

    let (shown, lost) = page(&source, dir.path());
    assert_eq!(shown, "p(img[b]()img[b]()bimg[a]()img[a]()img[a]()a)");
    assert_eq!(lost[0], "LargePicture: a.png big.png huge.png");
    assert_eq!(lost[1].matches("https://a.example/").count(), 100);
}

#[test]
fn what_could_harm_a_visitor_is_dropped_and_named() {
    let outer = package(&[
        ("secret.png", &png(8)),
        ("files/bomb.png", &png(4_097)),
        ("files/page.png", b"<html><svg xmlns='http://www.w3.org/2000/svg'/>"),
    ]);
    let absolute = outer.path().join("secret.png").display().to_string();
    let cases = [
        ("![a](../secret.png)", "MissingPicture: ../secret.png"),
        ("![a](%2E%2E%2Fsecret.png)", "MissingPicture: %2E%2E%2Fsecret.png"),
        (&*format!("![a]({absolute})"), &*format!("MissingPicture: {absolute}")),
        ("![a](bomb.png)", "LargePicture: bomb.png"),
        ("![a](page.png)", "UnknownPicture: page.png"),
        ("a<img src=//a.example/b.png onerror=x>", "RemotePicture: //a.example/b.png"),
        ("a![b](b.png#gh-dark-mode-only)", "AlternativePicture: b.png#gh-dark-mode-only"),
        ("a<source srcset=dark.png>", "AlternativePicture: dark.png"),
        ("[a](more/rules.md)", "FileLink: more/rules.md"),
        ("<a href='&#106;avascript:x'>a</a>", "OtherLink: javascript:x"),
        ("[a](http://a.example)", "OtherLink: http://a.example"),
        ("[a](https://a.example@b.example)", "OtherLink: https://a.example@b.example"),
        ("[a](#nowhere)", "MissingAnchor: #nowhere"),
        ("<script>if (1<b) x()</script>a", "Embedded: <script>"),
        ("a<video src=b.mp4>![c](bomb.png)</video>", "Embedded: <video src=b.mp4>"),
        ("<marquee>a</marquee>", "UnknownTag: <marquee>"),
        ("<p>a<!-- b\n\nc", "Unfinished: a comment"),
        ("<p>a<img src='", "Unfinished: a tag"),
    ];
    let dir = outer.path().join("files");
    for (source, lost) in cases {
        assert_eq!(page(source, &dir), ("p(a)".into(), vec![lost.into()]), "{source}");
    }
    assert_eq!(page("$a_1$", &dir), ("p(code(a_1))".into(), vec!["Source: formulas".into()]));
    assert_eq!(page("<p>&#27;&#x202e;", &dir).0, "p(\\u{1b}\\u{202e})");
}

#[test]
fn nesting_and_expansion_are_bounded() {
    let dir = package(&[]);
    let deep = format!("{}x{}", "blockquote(".repeat(14), ")".repeat(14));
    for opening in ["> ", "<blockquote>"] {
        let parsed = page(&format!("{}x", opening.repeat(5_000)), dir.path());
        assert_eq!(parsed, (deep.clone(), vec!["TooComplex: nesting".into()]));
    }
    let (shown, _) = page(&format!("{}x", "<table><td>".repeat(5_000)), dir.path());
    assert!(shown.contains('x'), "{shown}");

    let table = format!("{}\n{}\n{}", "|a".repeat(200), "|-".repeat(200), "b\n".repeat(10_000));
    let (shown, lost) = page(&table, dir.path());
    assert!(shown.matches("td(").count() < 17_000 && shown.ends_with("p(…)"));
    assert_eq!(lost, ["TooComplex: elements"]);
}

#[test]
fn any_mixture_of_markdown_and_html_fits_released_clients() {
    let pieces = Vec::from_iter(
        "<table>~</table>~<tr>~<td>~</td>~<th>~<details>~</details>~<p>~</p>~<div align=center>~</div>~\
         <a href=#a>~</a>~<ul>~<li>~<!--~-->~<svg>~</svg>~<img src=a.png id=a>~\n~\n\n~> ~- ~# ~|a~|-~*~\
         ![~](a.png)~é~https://a.b)~:~$~---\n~&~<"
            .split('~'),
    );
    let dir = package(&[("a.png", &png(8))]);
    for seed in 0..2_000_u32 {
        let mut choices = [0; 120];
        blake3::Hasher::new().update(&seed.to_le_bytes()).finalize_xof().fill(&mut choices);
        let source: String =
            choices.iter().map(|at| pieces[usize::from(*at) % pieces.len()]).collect();
        assert_fits_the_explorer(&parse(&source, dir.path()).0, "", 1);
    }
}

#[test]
fn a_panic_of_the_parser_costs_only_the_document() {
    let dir = package(&[("README.md", b"# A")]);
    let (readme, losses) = read(dir.path(), |_, _| panic!("a bug in the parser")).unwrap();
    assert_eq!((readme.text.as_deref(), readme.document), (Some("# A"), Vec::new()));
    assert!(losses.warnings()[0].contains("the parser failed: README.md"));
}

#[test]
fn the_author_is_told_of_files_that_the_page_cannot_use() {
    let project = package(&[("README.md", b"a"), ("sample.json", b"1")]);
    let warnings = |files: &[(&str, &[u8])], tracks: &[Option<String>]| {
        front_page_warnings(project.path(), package(files).path(), tracks).join("\n")
    };

    let unpacked = warnings(&[], &[None]);
    for name in ["README.md", "sample.json"] {
        assert!(unpacked.contains(&format!("{name} is not in the package")), "{unpacked}");
    }
    assert_eq!(warnings(&[("files/README.md", b"a"), ("files/sample.json", b"1")], &[None]), "");

    let files = [
        ("files/README.md", &[b'a'; 70_000][..]),
        ("files/sample.json", br#"{"a": 1}"#.as_slice()),
    ];
    let partial = warnings(&files, &[Some("a".into()), Some("b".into())]);
    assert!(partial.contains("only the first 64 KiB of: README.md"), "{partial}");
    assert!(partial.contains("lacks the track b") && !partial.contains("track a"), "{partial}");
}
