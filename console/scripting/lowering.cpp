// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/scripting/lowering.h"

#include "console/scripting/repl_input.h"
#include "shared/base/invalid.h"
#include "shared/base/json_text.h"
#include "shared/os/process.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QRegularExpression>
#include <sys/resource.h>

namespace qd::scripting {
namespace {

constexpr int kEsbuildTimeoutMs = 60'000;
constexpr QLatin1String kBundleMark("/* Quarterdeck bundle, version 1 */");
constexpr QLatin1String kMapComment("//# sourceMappingURL=data:application/json;base64,");
constexpr QLatin1String kEntryName("quarterdeck-entry");
constexpr auto kEachLine = QRegularExpression::MultilineOption;

/// A first pass rejects these, so that the error has the user's line. The engine lacks BigInt.
QStringList firstPassOptions()
{
    return {
        "--target=esnext", "--supported:bigint=false", "--supported:async-generator=false",
        "--supported:template-literal=false"};
}

/// bundle_fixes.js relies on output without template literals.
QStringList lastPassOptions()
{
    return {"--target=es2016", "--supported:template-literal=false"};
}

QStringList bundlingOptions()
{
    return {
        "--bundle", "--keep-names", "--tree-shaking=false", "--supported:import-meta=false",
        "--supported:dynamic-import=false"};
}

bool isTypeScript(const QString &name)
{
    return name.endsWith(u".ts") || name.endsWith(u".mts");
}

bool isScriptFile(const QString &name)
{
    return isTypeScript(name) || QStringList{"js", "mjs", "cjs"}.contains(QFileInfo(name).suffix());
}

QString withoutShebang(const QString &text)
{
    return text.startsWith(u"#!") ? QStringLiteral("//") + text.mid(2) : text;
}

QDir directoryOf(const Source &source)
{
    return source.directory.isEmpty() ? QFileInfo(source.name).path() : source.directory;
}

/// What errors call a file that esbuild has named.
QString shownName(const Source &source, const QString &file)
{
    if (file.endsWith(kEntryName) || file == QFileInfo(source.name).fileName())
        return source.name;
    return QDir::cleanPath(directoryOf(source).filePath(file));
}

Error firstError(const Source &source, const QString &log)
{
    static const QRegularExpression form(R"(\[ERROR\] (.*)(?:\n\n +(.+):(\d+):\d+:\n)?)");
    const auto match = form.match(log);
    if (!match.hasMatch())
        return {code::internal, QStringLiteral("esbuild failed: ") + log.trimmed()};
    const QString place = match.captured(2).isEmpty()
                              ? source.name
                              : shownName(source, match.captured(2)) + u':' + match.captured(3);
    const bool isImport = match.captured(1).startsWith(u"Could not resolve");
    return {
        code::badInput, place + (isImport ? ": Error: " : ": SyntaxError: ") + match.captured(1)};
}

/// esbuild's output, which ends with a source map.
struct Lowered {
    QString code;
    QString map; ///< base64
    QString joined() const { return code + kMapComment + map + u'\n'; }
};

/// Without `input`, the options name the entry file.
Result<Lowered>
runEsbuild(const Source &source, QStringList options, const std::optional<QString> &input)
{
    if (input)
        options.append("--sourcefile=" + kEntryName);
    os::Command command{
        QStringList{
            os::findProgram("esbuild"), "--sourcemap=inline", "--sources-content=false",
            "--legal-comments=none", "--log-level=error", "--color=false"} +
            options,
        kEsbuildTimeoutMs, input.value_or(QString()).toUtf8()};
    command.directory = directoryOf(source).absolutePath();
    command.maxOutputBytes = kMaxScriptBytes;
    // Go reserves more address space than a script may use.
    rlimit space = {};
    if (::getrlimit(RLIMIT_AS, &space) == 0) {
        space.rlim_cur = space.rlim_max;
        command.childSetup = [space] { ::setrlimit(RLIMIT_AS, &space); };
    }
    const auto ran = os::runBlocking(command);
    if (!ran)
        return fail(ran.error().during(QStringLiteral("Cannot translate ") + source.name));
    const QString output = QString::fromUtf8(ran->output);
    const qsizetype at = output.lastIndexOf(kMapComment);
    if (ran->exitCode != 0 || at < 0)
        return fail(firstError(source, QString::fromUtf8(ran->errors)));
    return Lowered{output.left(at), output.mid(at + kMapComment.size()).trimmed()};
}

/// Importing data would bypass --allow-read. esbuild names each file in a comment.
Result<void> checkImports(const Source &source, const QString &code)
{
    static const QRegularExpression comment(R"(^ *// (.+)$)", kEachLine);
    for (const QRegularExpressionMatch &match : comment.globalMatch(code)) {
        const QString file = match.captured(1);
        const QFileInfo found(directoryOf(source).filePath(file));
        if (found.isFile() && !isScriptFile(file) && !file.contains(u"node_modules/"))
            return invalid(QStringLiteral("%1: Cannot import %2: read data with files.readText")
                               .arg(source.name, file));
    }
    return {};
}

/// Names the sources as errors show them.
Result<QString> finishBundle(const Source &source, Lowered lowered)
{
    QD_TRY_ASSIGN(parsed, parseJsonDocument(QByteArray::fromBase64(lowered.map.toLatin1())));
    QJsonObject map = parsed->object();
    QJsonArray names;
    for (const auto &file : map.value(u"sources").toArray())
        names.append(shownName(source, file.toString()));
    map.insert(u"sources", names);
    lowered.map = QString::fromLatin1(compactJson(map).toBase64());
    return lowered.joined();
}

/// Rewrites each `import` statement of a REPL input to a declaration, which persists.
QString withDynamicImports(QString text)
{
    const QString start = R"((^|;)\h*import\h*)";
    const QString from = R"(\h*from\h*(["'][^"'\n]+["']))";
    const auto rewrite = [&text](const QString &pattern, const char *replacement) {
        text.replace(QRegularExpression(pattern, kEachLine), QLatin1String(replacement));
    };
    rewrite(start + R"((["'][^"'\n]+["']))", R"(\1await import(\2))");
    rewrite(start + R"(\*\h*as\h+([\w$]+))" + from, R"(\1let \2 = await import(\3))");
    rewrite(start + R"(\h([\w$]+)\h*,\h*\{)", R"(\1import {default as \2, )");
    rewrite(start + R"(\h([\w$]+)\h)" + from, R"(\1import {default as \2} from \3)");
    rewrite(R"(((?:\bimport\h*\{|\G(?!\A))[\w$\s,]*?)\has\h)", R"(\1: )");
    rewrite(start + R"((\{[^}]*\}))" + from, R"(\1let \2 = await import(\3))");
    return text;
}

/// Turns esbuild's output for a REPL input into a function. Top-level statements start in the first
/// column, and the first line is free. No line moves.
QString asReplFunction(const QString &code)
{
    static const QRegularExpression variable(R"(^var ([\w$]+))");
    static const QRegularExpression function(R"(^(?:async )?function\*? ([\w$]+))");
    static const QRegularExpression binding(R"(^(const|var) )");
    static const QRegularExpression continuation(R"(^($|[\s)\]}]|/[/*]))");
    static const QRegularExpression statement(
        R"(^([{;]|[\w$]+:|(async function|class|do|for|function|)"
        R"(if|let|switch|throw|try|using|while)\b))");
    QStringList lines = code.split(u'\n');
    QString globals;
    qsizetype result = -1;
    for (qsizetype i = 1; i < lines.size(); ++i) {
        QString &line = lines[i];
        const auto declared = variable.match(line);
        if (declared.hasMatch()) {
            globals += QStringLiteral("__repl.declareVariable('%1'); ").arg(declared.captured(1));
            line.remove(0, 4);
        } else if (const auto defined = function.match(line); defined.hasMatch()) {
            globals += QStringLiteral("__repl.global.%1 = %1; ").arg(defined.captured(1));
        }
        line.replace(binding, "let "); // esbuild rejects the setter of a constant
        if (!line.contains(continuation))
            result = declared.hasMatch() || line.contains(statement) ? -1 : i;
    }
    if (result > 0)
        lines[result].prepend("return ");
    lines[0] = "__runtime.main(async () => { " + globals + declarationPrefix(lines.join(u'\n'));
    return lines.join(u'\n') + "});\n";
}

} // namespace

bool hasEsbuild()
{
    return !os::findProgram(QStringLiteral("esbuild")).isEmpty();
}

QString esbuildHint()
{
    return QStringLiteral(
        "(for TypeScript, async/await and other syntax newer than ES2016, install "
        "esbuild: apt install esbuild)");
}

bool isBundle(const QString &text)
{
    return text.startsWith(kBundleMark);
}

QJSValue syntaxErrorOf(QJSEngine &engine, const QString &text)
{
    const QJSValue result = engine.evaluate(QStringLiteral("throw 0;") + withoutShebang(text));
    return result.errorType() == QJSValue::SyntaxError ? result : QJSValue();
}

bool isModern(const Source &source)
{
    static const QRegularExpression operand(R"((?<![\w$.])await\s*[(\[`\n])");
    static const QRegularExpression declared(R"(\b(function|var|let|const)\s+await\b)");
    return isTypeScript(source.name) ||
           (source.text.contains(operand) && !source.text.contains(declared) &&
            containsWord(source.text, QStringLiteral("await")));
}

Result<QString> lowerScript(const Source &source)
{
    // esbuild keeps a top-level await only in a module. So the first pass makes one module, and the
    // second lowers it as the body of an async function.
    QStringList options = firstPassOptions() + bundlingOptions();
    options << "--format=esm"
            << R"(--banner:js=__runtime.main(async () => { "use strict";)";
    // With the file as the entry, a module that imports it does not get a second copy.
    const QString file = directoryOf(source).absoluteFilePath(QFileInfo(source.name).fileName());
    const bool isSaved = isScriptFile(file) && QFileInfo(file).isFile() &&
                         !source.text.startsWith(u"#!") &&
                         readTextFile(file, kMaxScriptBytes).value_or("") == source.text.toUtf8();
    options << (isSaved ? file : isTypeScript(source.name) ? "--loader=ts" : "--loader=js");
    auto module = runEsbuild(
        source, options, isSaved ? std::nullopt : std::optional(withoutShebang(source.text)));
    QD_TRY(module);
    QD_TRY(checkImports(source, module->code));
    static const QRegularExpression exports(R"(^export (\{[^}]*\};\n\z|default ))", kEachLine);
    module->code.remove(exports).append("});\n");
    options = lastPassOptions() << "--banner=" + kBundleMark;
    QD_TRY_ASSIGN(script, runEsbuild(source, options, module->joined()));
    return finishBundle(source, *script);
}

Result<QString> lowerReplInput(const Source &source)
{
    const QString text = withDynamicImports(source.text);
    const QStringList options = firstPassOptions() << "--loader=ts"
                                                   << "--banner=//";
    Result<Lowered> plain = invalid({});
    if (text.trimmed().startsWith(u'{')) // an object, if it can be one
        plain = runEsbuild(source, options, u'(' + text + "\n)");
    if (!plain)
        plain = runEsbuild(source, options, text);
    QD_TRY(plain);
    plain->code = asReplFunction(plain->code);
    QD_TRY_ASSIGN(
        script, runEsbuild(source, lastPassOptions() + bundlingOptions(), plain->joined()));
    QD_TRY(checkImports(source, script->code));
    return finishBundle(source, *script);
}

} // namespace qd::scripting
