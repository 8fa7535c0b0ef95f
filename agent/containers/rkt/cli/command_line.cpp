// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/cli/command_line.h"

#include "agent/containers/rkt/engine/manifest.h"
#include "shared/options/go_parser.h"

#include <QFileInfo>

namespace qd::appc {
namespace {

/// Each option with its value, if it needs one, and its help.
constexpr std::pair<const char *, const char *> kOptionHelp[] = {
    {"app=NAME", "the app to enter"},
    {"debug", "print more about each step"},
    {"dir=DIR", "data directory (default /var/lib/rkt)"},
    {"exec=PATH", "replace the command of the preceding image"},
    {"expire-prepared=DURATION", "age at which prepared pods are removed (default 24h)"},
    {"fields=LIST", "columns (default id,name,importtime,latest; also signer)"},
    {"force", "kill the apps at once"},
    {"full", "print complete IDs"},
    {"grace-period=DURATION", "time for which ended pods are kept (default 30m)"},
    {"help", "print this help"},
    {"image=NAME", "the image to take from an archive that has several"},
    {"inherit-env", "pass the caller's environment to the apps"},
    {"insecure", "do not verify TLS certificates, and allow HTTP"},
    {"insecure-allow-http", "allow HTTP for the discovery and download of keys"},
    {"insecure-options=LIST", "checks to skip: none, image, tls, http, name or all"},
    {"insecure-skip-verify", "the same as --insecure-options=image,tls,http"},
    {"interactive", "connect standard input, or the terminal, to the app"},
    {"listen-port=PORT", "TCP port for the pods' queries (default 18112)"},
    {"local-config=DIR", "local configuration directory (default /etc/rkt)"},
    {"mds-register", "register the pod with the metadata service"},
    {"mount=SPEC", "volume=NAME,target=PATH, for the preceding image or for all"},
    {"name=NAME", "the name of the preceding image's app"},
    {"net", "--net=default (the default), default:IP=ADDRESS, host or none"},
    {"no-compression", "write a plain tar archive"},
    {"no-legend", "do not print the column titles"},
    {"no-overlay", "give the pod its own copy of the images"},
    {"no-store", "download images even if they are in the store"},
    {"nosquash", "write one ACI for each layer"},
    {"order=ORDER", "asc (the default) or desc"},
    {"overwrite", "replace the output if it exists"},
    {"pod-manifest=FILE", "run this pod manifest instead of images"},
    {"port=NAME:HOSTPORT", "publish a port that an image declares"},
    {"prefix=PREFIX", "trust the key for the image names at and below this one"},
    {"pretty-print", "indent the JSON"},
    {"private-net", "the same as --net"},
    {"private-users", "not supported"},
    {"quiet", "print only the result on standard output (always so)"},
    {"root", "trust the key for all images"},
    {"rootfs-only", "write only the root file system"},
    {"set-env=NAME=VALUE", "set a variable for all apps"},
    {"signature=FILE", "signature of the preceding image"},
    {"skip-fingerprint-review", "trust the keys without asking"},
    {"sort=FIELD", "importtime (the default) or name"},
    {"stage1-image=NAME", "only quarterdeck/stage1-runc is supported"},
    {"stage1-name=NAME", "the same as --stage1-image"},
    {"stage1-path=NAME", "the same as --stage1-image"},
    {"store-only", "use only images that are in the store"},
    {"system-config=DIR", "system configuration directory (default /usr/lib/rkt)"},
    {"trust-keys-from-https", "trust the keys that discovery finds over HTTPS (default false)"},
    {"type=TYPE", "appimage, layout or manifest (default: detected)"},
    {"uuid-file=FILE", "read the pod's UUID from this file"},
    {"uuid-file-save=FILE", "write the pod's UUID to this file"},
    {"volume=SPEC", "NAME,kind=host,source=PATH[,readOnly=true] or NAME,kind=empty"},
    {"wait", "wait until the pod has exited"}};

QList<options::Spec> optionSpecs(const QString &names)
{
    QList<options::Spec> specs;
    for (const auto &[usage, help] : kOptionHelp) {
        const QString name = QString(usage).section(u'=', 0, 0);
        if (names.split(u' ').contains(name))
            specs.append({name, name != usage, name == u"help" ? u'h' : QChar()});
    }
    return specs;
}

void printOptionHelp(const char *title, const QString &names)
{
    if (!names.isEmpty())
        printf("\n%s:\n", title);
    for (const auto &[usage, help] : kOptionHelp) {
        if (names.split(u' ').contains(QString(usage).section(u'=', 0, 0)))
            printf("\t--%-28s%s\n", usage, help);
    }
}

void printProgramHelp(const Program &program, const Subcommand *command)
{
    if (command != nullptr) {
        const QString name = (QString(program.name) + u' ' + command->name).trimmed();
        printf(
            "NAME:\n\t%s - %s\n\nUSAGE:\n\t%s [OPTIONS] %s\n", qPrintable(name), command->summary,
            qPrintable(name), command->operands);
        printOptionHelp("OPTIONS", command->options);
    } else {
        printf(
            "NAME:\n\t%s\n\nUSAGE:\n\t%s [OPTIONS] COMMAND\n\nVERSION:\n\t%s\n\nCOMMANDS:\n",
            program.name, program.name, qPrintable(program.version));
        for (const Subcommand &each : program.commands) {
            if (*each.summary != '\0')
                printf("\t%-20s%s\n", each.name, each.summary);
        }
        printf("\t%-20sPrint the help of a command\n", "help");
    }
    printOptionHelp("GLOBAL OPTIONS", program.globalOptions);
}

Result<Word> optionWord(const options::Token &token, const QList<options::Spec> &specs)
{
    if (token.kind == options::Token::Kind::MissingValue)
        return invalid("flag needs an argument: " + token.text);
    if (token.kind != options::Token::Kind::Option)
        return invalid("unknown flag: " + token.text.section(u'=', 0, 0));
    if (token.name.endsWith(u"net")) // its value is optional
        return Word{"net", token.isValueAttached ? token.value : "default"};
    if (!specs[token.specIndex].takesValue && token.value != u"true" && token.value != u"false")
        return invalid("--" + token.name + " must be true or false");
    return Word{token.name, token.value};
}

/// Sets `command` as soon as the leading operands name one.
Result<CommandLine>
parseCommandLine(const Program &program, const QStringList &arguments, const Subcommand *&command)
{
    CommandLine line;
    QStringList path;
    for (options::GoParser parser(arguments);;) {
        for (const Subcommand &each : program.commands)
            command = path.join(u' ') == each.name ? &each : command;
        if (parser.atEnd())
            break;
        const auto specs =
            optionSpecs(program.globalOptions + u' ' + (command ? command->options : ""));
        const options::Token token = parser.next(specs);
        const bool isOperand = token.kind == options::Token::Kind::Operand;
        const bool startsCommand = command && QString(command->operands).contains(u"COMMAND");
        if (isOperand && !command && token.text == u"help") {
            line.words.append(Word{"help", "true"});
        } else if (isOperand && !command) {
            path.append(token.text);
        } else if (isOperand) {
            for (const QString &word :
                 QStringList{token.text} + (startsCommand ? parser.takeRest() : QStringList()))
                line.words.append({{}, word});
        } else if (
            token.kind == options::Token::Kind::Terminator && command &&
            command->options.contains(u"exec")) {
            QStringList rest = parser.takeRest();
            while (!rest.isEmpty() && rest.first() != u"---")
                line.words.append({"--", rest.takeFirst()});
            parser = options::GoParser(rest.mid(1));
        } else {
            QD_TRY(
                optionWord(token, specs).map([&](const Word &word) { line.words.append(word); }));
        }
    }
    if (!command && !path.isEmpty() && path != QStringList{"image"})
        return invalid(
            "unknown command " + quoted(path.join(u' ')) + "; see " + program.name + " help");
    return line;
}

Result<void> applyGlobalOptions(CommandLine &line)
{
    QStringList skipped =
        line.values("insecure-options").join(u',').split(u',', Qt::SkipEmptyParts);
    for (const QString &check : std::as_const(skipped))
        QD_TRY(require(
            matchesWhole(check, "none|image|tls|http|name|all"),
            "unknown insecure option " + quoted(check)));
    if (line.isSet("insecure-skip-verify") || line.isSet("insecure"))
        skipped << "image"
                << "tls"
                << "http";
    const auto skips = [&skipped](const char *check) {
        return skipped.contains(check) || skipped.contains("all");
    };
    const Settings defaults;
    line.settings = {
        .dataDirectory = QFileInfo(line.value("dir", defaults.dataDirectory)).absoluteFilePath(),
        .localConfig = line.value("local-config", defaults.localConfig),
        .systemConfig = line.value("system-config", defaults.systemConfig),
        .debug = line.isSet("debug"),
        .skipsSignature = skips("image"),
        .skipsTls = skips("tls"),
        .skipsName = skips("name"),
        .allowsHttp = skips("http") || line.isSet("insecure-allow-http"),
        .trustsKeysFromHttps = line.isSet("trust-keys-from-https")};
    return require(!line.settings.dataDirectory.isEmpty(), "--dir must not be empty");
}

Result<int> runSubcommand(const Program &program, const Subcommand &command, CommandLine &line)
{
    const QString usage = command.operands;
    const QStringList parts = usage.split(u' ', Qt::SkipEmptyParts);
    const qsizetype count = line.operands().size();
    if (count < parts.size() - usage.count(u'[') ||
        (count > parts.size() && !usage.contains(u"...")))
        return invalid(QStringList{"usage:", program.name, command.name, "[OPTIONS]", usage}
                           .join(u' ')
                           .simplified());
    if (qstrcmp(program.name, "rkt") == 0 && qstrcmp(command.name, "version") != 0 &&
        geteuid() != 0)
        return fail(code::denied, "permission denied: run rkt as root");
    return applyGlobalOptions(line).and_then([&] { return command.run(line); });
}

} // namespace

QStringList CommandLine::values(const QString &name) const
{
    QStringList found;
    for (const Word &word : words) {
        if (word.name == name)
            found.append(word.value);
    }
    return found;
}

QString CommandLine::value(const QString &name, const QString &fallback) const
{
    return (QStringList{fallback} + values(name)).last();
}

int dispatch(const Program &program, const QStringList &arguments)
{
    const Subcommand *command = nullptr;
    auto line = parseCommandLine(program, arguments, command);
    if (line && (command == nullptr || line->isSet("help"))) {
        printProgramHelp(program, command);
        return line->isSet("help") ? 0 : 2;
    }
    const auto status = line ? runSubcommand(program, *command, *line) : fail(line.error());
    if (!status)
        printNote(
            QString(command && *command->name != '\0' ? command->name : program.name) + ": " +
            status.error().text());
    return status.value_or(line ? 1 : 2);
}

void printTable(const CommandLine &line, QList<QStringList> rows)
{
    if (line.isSet("no-legend"))
        rows.removeFirst();
    QMap<qsizetype, qsizetype> widths;
    for (const QStringList &row : std::as_const(rows)) {
        for (qsizetype i = 0; i < row.size(); ++i)
            widths[i] = std::max(widths[i], row[i].size());
    }
    for (QStringList &row : rows) {
        for (qsizetype i = 0; i + 1 < row.size(); ++i)
            row[i] = row[i].simplified().leftJustified(widths[i]);
        printLine(row.join(u'\t'));
    }
}

void printManifest(const CommandLine &line, const QByteArray &manifest)
{
    const auto format =
        line.isSet("pretty-print") ? QJsonDocument::Indented : QJsonDocument::Compact;
    printLine(QJsonDocument::fromJson(manifest).toJson(format).trimmed());
}

Result<int> createOutput(
    const CommandLine &line, const QString &path,
    const std::function<Result<void>(const QString &)> &write)
{
    if (QFileInfo::exists(path) && !line.isSet("overwrite"))
        return fail(code::conflict, "Target file exists (try --overwrite)");
    QD_TRY(require(
        !QFileInfo::exists(path) || QFileInfo(path).isFile(), path + " is not a regular file"));
    QD_TRY_ASSIGN(scratch, makeScratch(QFileInfo(path).path()));
    QD_TRY(write(**scratch + "/output"));
    return renamePath(**scratch + "/output", path).map([] { return 0; });
}

} // namespace qd::appc
