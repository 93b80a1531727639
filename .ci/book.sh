# shellcheck shell=bash disable=SC2154  # variables of common.sh
# The step that builds the documentation as a site.

readonly MDBOOK_PACKAGE='mdbook=0.5.2'

# Builds $OUT/book. Fails on a page that docs/SUMMARY.md lacks, a warning of mdBook, a broken link
# or anchor, or a missing search index.
step_book() {
    local PATH=$PATH pages="$OUT/book-pages" site="$OUT/book" log="$OUT/book.log"
    if ! command -v mdbook >/dev/null; then
        if ! command -v micromamba >/dev/null; then
            skip "the documentation site" "install mdbook 0.5 (cargo install mdbook) or micromamba"
            return
        fi
        from_conda mdbook "$MDBOOK_PACKAGE"
    fi
    rm -rf "$pages" "$site"
    run python3 scripts/book/stage.py "$pages"
    # mdBook exits with 0 after a warning.
    run env MDBOOK_LOG=info mdbook build "$pages" --dest-dir "$site" 2>&1 | tee "$log"
    if grep -Eq '\b(WARN|ERROR)\b' "$log"; then
        fail "mdbook reported warnings"
    fi
    run python3 scripts/book/check.py "$site"
    echo "the site is $site/index.html"
}
