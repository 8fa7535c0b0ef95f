// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/scripting/bundle.h"

#include "console/scripting/lowering.h"
#include "shared/base/invalid.h"
#include "shared/os/text_file.h"

namespace qd::scripting {

Result<QString> bundleScript(const QString &file)
{
    QD_TRY_ASSIGN(bytes, readTextFile(file, kMaxScriptBytes));
    const Source source{QString::fromUtf8(*bytes), file, {}};
    QJSEngine engine;
    const QJSValue error = syntaxErrorOf(engine, source.text);
    const bool isPlain = !error.isError() && !isModern(source) && !file.endsWith(u".mjs");
    if (isPlain || isBundle(source.text))
        return source.text;
    if (hasEsbuild())
        return lowerScript(source);
    if (!error.isError())
        return fail(code::unsupported, file + QStringLiteral(": ") + esbuildHint());
    return invalid(QStringLiteral("%1:%2: %3 %4")
                       .arg(
                           file, error.property(QStringLiteral("lineNumber")).toString(),
                           error.toString(), esbuildHint()));
}

} // namespace qd::scripting
