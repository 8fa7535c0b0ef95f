// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/unitfile/known_keys.h"

#include <QHash>

extern const char *const kDirectivesText; // of the catalogue, made at build time

namespace qd::unitfile {

namespace {

using Options = QHash<QString, Directive>;

struct Catalogue {
    QHash<QString, Options> sections;
    QStringList names; ///< of the sections, in order
};

/// "!Name | kind | values | text"
Directive readLine(const QString &line)
{
    const auto field = [&line](int from, int to) { return line.section(u'|', from, to).trimmed(); };
    Directive out;
    out.name = field(0, 0);
    if (out.name.startsWith(u'!') || out.name.startsWith(u'?')) {
        out.support = out.name.startsWith(u'!') ? Support::Refused : Support::Harmless;
        out.name.remove(0, 1);
    }
    out.kind = field(1, 1);
    out.values = field(2, 2).split(u' ', Qt::SkipEmptyParts);
    out.text = field(3, -1);
    return out;
}

Catalogue readCatalogue()
{
    Catalogue out;
    QStringList open; // the sections that the lines belong to
    const QStringList lines = QString::fromUtf8(kDirectivesText).split(u'\n', Qt::SkipEmptyParts);
    for (const QString &line : lines) {
        if (line.startsWith(u'#'))
            continue;
        if (line.startsWith(u'[')) {
            open = line.mid(1, line.size() - 2).split(u' ');
            for (const QString &section : std::as_const(open)) {
                if (!out.names.contains(section))
                    out.names.append(section);
            }
            continue;
        }
        Directive directive = readLine(line);
        for (const QString &section : std::as_const(open)) {
            directive.section = section;
            out.sections[section].insert(directive.name, directive);
        }
    }
    return out;
}

const Catalogue &catalogue()
{
    static const Catalogue all = readCatalogue();
    return all;
}

} // namespace

bool isKnownSection(const QString &section)
{
    return !section.startsWith(u"X-") && catalogue().sections.contains(section);
}

const Directive *directiveOf(const QString &section, const QString &name)
{
    const auto options = catalogue().sections.constFind(section);
    if (options == catalogue().sections.constEnd())
        return nullptr;
    const auto directive = options->constFind(name);
    return directive == options->constEnd() ? nullptr : &*directive;
}

std::optional<QString> optionKind(const QString &section, const QString &name)
{
    const Directive *directive = directiveOf(section, name);
    return directive ? std::optional(directive->kind) : std::nullopt;
}

QStringList knownOptions(const QString &section)
{
    QStringList out = catalogue().sections.value(section).keys();
    out.sort();
    return out;
}

QStringList allSections()
{
    return catalogue().names;
}

} // namespace qd::unitfile
