// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/scripting/repl_input.h"

#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

Finding scanReplInput(const QByteArray &input)
{
    const QString text = QString::fromUtf8(input);
    const bool isComplete = scripting::isCompleteInput(text);
    const QString prefix = scripting::declarationPrefix(text);
    if (prefix.contains(u'\n'))
        return {"the prefix shifts the line numbers", {}};
    if (!scripting::isCompleteInput(prefix))
        return {"the prefix is not a complete statement", {}};
    return {{}, QByteArray::number(isComplete) + QByteArray::number(qMin(prefix.size() / 100, 20))};
}

QByteArrayList replInputSeeds()
{
    return {
        "const a = `x${[1, 2].map(n => n / 2)}y`; // done", "let r = /[/]\\//g, s = 'a\\'b';",
        "class A { f() { if (x) /* c */ return 1.e3; } }", "do { i++ } while (i < 3)"};
}

} // namespace

Target replInputTarget()
{
    return {"repl-input", replInputSeeds, scanReplInput};
}

} // namespace qd::fuzz
