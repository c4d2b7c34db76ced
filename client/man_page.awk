# Makes a manual page from chapters of the manual:
#
#   awk -v name=hillsweep-job -v section=5 -v summary=TEXT -v version=0.1.0 -f man_page.awk docs/job.md
#
# Knows what those chapters use: headings, paragraphs, lists, code, tables; `code`, *emphasis*,
# [links](to). Figures are left out.
# A row of a table becomes an entry: its first cell, those between in brackets, the last one as text.

function escaped(text) {
    gsub(/\\/, "\\e", text)
    gsub(/-/, "\\-", text)
    return text
}

# The text of a link may contain `code`. Its target is a page or a section.
function unlinked(text,    link) {
    while (match(text, /\[[^][]*\]\([^() ]*(#|\.md|\/)[^() ]*\)/)) {
        link = substr(text, RSTART + 1, RLENGTH - 2)
        text = substr(text, 1, RSTART - 1) substr(link, 1, index(link, "]") - 1) \
               substr(text, RSTART + RLENGTH)
    }
    return text
}

function prose(text) {
    while (match(text, /\*[^* ][^*]*\*/))
        text = substr(text, 1, RSTART - 1) "\\fI" substr(text, RSTART + 1, RLENGTH - 2) "\\fR" \
               substr(text, RSTART + RLENGTH)
    return text
}

# `code` may go on in the next line.
function inline(text,    part, n, i, out) {
    gsub(/\\\|/, "|", text)
    n = split(escaped(unlinked(text)), part, "`")
    for (i = 1; i <= n; i++) {
        out = out (in_name ? "\\fB" part[i] "\\fR" : prose(part[i]))
        if (i < n)
            in_name = !in_name
    }
    return out ~ /^[.']/ ? "\\&" out : out
}

function end_code() {
    if (in_code)
        print ".EE\n.RE"
    in_code = 0
}

function code(text) {
    if (!in_code)
        print ".PP\n.RS 4\n.EX"
    in_code = 1
    text = escaped(text)
    print (text ~ /^[.']/ ? "\\&" : "") text
}

function row(    cell, n, i, between) {
    gsub(/\\\|/, "\001")
    n = split($0, cell, / *\| */)
    if (!in_table) {
        in_table = 1
        default_at = 0
        for (i = 2; i < n; i++)
            if (cell[i] == "default")
                default_at = i
        return
    }
    if (cell[2] ~ /^-+:?$/)
        return
    for (i = 3; i < n - 1; i++)
        if (cell[i] != "")
            between = between (between ? "; " : "") \
                      (i == default_at && cell[i] !~ /^required/ ? "default " : "") cell[i]
    gsub(/\001/, "|", between)
    gsub(/\001/, "|", cell[2])
    gsub(/\001/, "|", cell[n - 1])
    print ".TP\n" inline(cell[2]) (between ? "  (" inline(between) ")" : "")
    print inline(cell[n - 1])
}

BEGIN {
    print ".TH " escaped(toupper(name)) " " section " \"\" \"hillsweep " version "\""
    print ".SH NAME\n" escaped(name) " \\- " summary
}

/^```/ {
    fenced = !fenced
    if (!fenced)
        end_code()
    next
}
fenced { code($0); next }
/^    / { code(substr($0, 5)); next }
{ end_code() }
/^!\[/ { next }
/^\|/ { row(); next }
{ in_table = 0 }
/^# / { print ".SH " inline(substr($0, 3)); next }
/^## / { print ".SS " inline(substr($0, 4)); next }
/^### / { print ".B " inline(substr($0, 5)); next }
/^\* / { print ".IP \\(bu 2\n" inline(substr($0, 3)); next }
/^$/ { print ".PP"; next }
{ sub(/^ +/, ""); print inline($0) }

END { print ".SH SEE ALSO\n.BR hillsweep (1)" }
