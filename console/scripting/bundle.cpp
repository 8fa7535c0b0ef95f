// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/scripting/bundle.h"

#include "console/client/api/stored_script.h"
#include "console/scripting/repl_input.h"
#include "shared/base/invalid.h"
#include "shared/base/json_text.h"
#include "shared/os/process.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QRegularExpression>

namespace qd::scripting {
namespace {

using session::kBundleMark;

constexpr int kEsbuildTimeoutMs = 60'000;
constexpr QLatin1String kMapComment("//# sourceMappingURL=data:application/json;base64,");
constexpr QLatin1String kEntryName("quarterdeck-entry");
constexpr auto kEachLine = QRegularExpression::MultilineOption;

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
struct Translated {
    QString code;
    QString map; ///< base64
    QString joined() const { return code + kMapComment + map + u'\n'; }
};

/// Without `input`, the options name the entry file.
Result<Translated>
runEsbuild(const Source &source, QStringList options, const std::optional<QString> &input)
{
    const QString program = os::findProgram("esbuild");
    if (program.isEmpty())
        return fail(
            code::unsupported,
            source.name + ": TypeScript and imports need esbuild: apt install esbuild");
    if (input)
        options.append("--sourcefile=" + kEntryName);
    os::Command command{
        QStringList{
            program, "--sourcemap=inline", "--sources-content=false", "--legal-comments=none",
            "--log-level=error", "--color=false"} +
            options,
        kEsbuildTimeoutMs, input.value_or(QString()).toUtf8()};
    command.directory = directoryOf(source).absolutePath();
    command.maxOutputBytes = kMaxScriptBytes;
    const auto ran = os::runBlocking(command);
    if (!ran)
        return fail(ran.error().during(QStringLiteral("Cannot translate ") + source.name));
    const QString output = QString::fromUtf8(ran->output);
    const qsizetype at = output.lastIndexOf(kMapComment);
    if (ran->exitCode != 0 || at < 0)
        return fail(firstError(source, QString::fromUtf8(ran->errors)));
    return Translated{output.left(at), output.mid(at + kMapComment.size()).trimmed()};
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
Result<QString> finishBundle(const Source &source, Translated script)
{
    QD_TRY_ASSIGN(parsed, parseJsonDocument(QByteArray::fromBase64(script.map.toLatin1())));
    QJsonObject map = parsed->object();
    QJsonArray names;
    for (const auto &file : map.value(u"sources").toArray())
        names.append(shownName(source, file.toString()));
    map.insert(u"sources", names);
    script.map = QString::fromLatin1(compactJson(map).toBase64());
    return script.joined();
}

/// Makes one module, which becomes the body of the main function.
Result<Translated> linkModules(const Source &source)
{
    QStringList options{
        "--bundle",
        "--format=esm",
        "--keep-names",
        "--tree-shaking=false",
        "--supported:import-meta=false",
        QStringLiteral("--banner:js=") + kBundleMark + kMainHead};
    options << "--supported:class-static-blocks=false"; // esbuild 0.17 bundles them wrongly
    // With the file as the entry, a module that imports it does not get a second copy.
    const QString file = directoryOf(source).absoluteFilePath(QFileInfo(source.name).fileName());
    const bool isSaved = isScriptFile(file) && QFileInfo(file).isFile() &&
                         !source.text.startsWith(u"#!") &&
                         readTextFile(file, kMaxScriptBytes).value_or("") == source.text.toUtf8();
    options
        << (isSaved                     ? QDir::toNativeSeparators(file)
            : isTypeScript(source.name) ? "--loader=ts"
                                        : "--loader=js");
    auto module = runEsbuild(
        source, options, isSaved ? std::nullopt : std::optional(withoutShebang(source.text)));
    QD_TRY(module);
    QD_TRY(checkImports(source, module->code));
    static const QRegularExpression exports(R"(^export (\{[^}]*\};\n\z|default ))", kEachLine);
    module->code.remove(exports).append("});\n");
    return module;
}

} // namespace

Bundling bundlingOf(const Source &source)
{
    static const QRegularExpression candidate(R"((?<![\w$])(import|exports?|require)\b)");
    static const QRegularExpression imports(
        R"((?<! [.#]) ((import|export) [\w$*{"'.]|import \( ["'`]))");
    static const QRegularExpression loads(R"((?<! [.#]) require \( ["'] \))");
    static const QRegularExpression declared(" (function|var|let|const) require ");
    static const QRegularExpression exports(
        R"((?<! [.#]) (module \. exports|exports \. [\w$]+) [=.] )");
    static const QRegularExpression guarded(
        R"( (typeof|var|let|const|[(,]) (module|exports) (?!\.))");
    const QString tokens =
        source.text.contains(candidate) ? outline(withoutShebang(source.text)) : QString();
    if (isTypeScript(source.name) || tokens.contains(imports))
        return Bundling::Required;
    const bool isCommonJs = (tokens.contains(loads) && !tokens.contains(declared)) ||
                            (tokens.contains(exports) && !tokens.contains(guarded));
    return isCommonJs ? Bundling::Optional : Bundling::None;
}

bool isBundle(const QString &text)
{
    return text.startsWith(kBundleMark);
}

bool hasAmbiguousAwait(const QString &text)
{
    static const QRegularExpression operand(R"((?<![\w$.])await\s*[(\[`\n])");
    static const QRegularExpression token(R"((?<! for| \.) await )");
    static const QRegularExpression declared(R"(\b(function|var|let|const)\s+await\b)");
    return text.contains(operand) && !text.contains(declared) && outline(text).contains(token);
}

Result<QString> bundleSource(const Source &source)
{
    QD_TRY_ASSIGN(module, linkModules(source));
    return finishBundle(source, *module);
}

Result<QString> stripTypes(const Source &source)
{
    QD_TRY_ASSIGN(script, runEsbuild(source, {"--loader=ts", "--banner=//"}, source.text));
    return finishBundle(source, *script);
}

Result<QString> bundleScript(const QString &file)
{
    QD_TRY_ASSIGN(bytes, readTextFile(file, kMaxScriptBytes));
    const Source source{QString::fromUtf8(*bytes), file, {}};
    if (isBundle(source.text))
        return source.text;
    const Bundling bundling = bundlingOf(source);
    Result<QString> script = bundling == Bundling::None ? source.text : bundleSource(source);
    if (script ? isBundle(*script) : bundling == Bundling::Required)
        return script;
    if (!os::findProgram("esbuild").isEmpty())
        QD_TRY(runEsbuild(source, {}, source.text)); // reports a syntax error before the first run
    return source.text;
}

QString runnableText(const QString &text)
{
    return withoutShebang(session::originalScript(text));
}

} // namespace qd::scripting
