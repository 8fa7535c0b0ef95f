// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/install/invitation.h"
#include "shared/base/host_port.h"
#include "shared/base/nesting_limits.h"
#include "shared/base/terminal_filter.h"
#include "shared/os/text_file.h"
#include "tests/fuzz/target.h"

#include <algorithm>

namespace qd::fuzz {
namespace {

QByteArray filterInTwoParts(const QByteArray &input, qsizetype split)
{
    TerminalFilter filter;
    QByteArray out = filter.feed(input.first(split));
    out += filter.feed(input.sliced(split));
    return out + filter.finish();
}

bool controlsTerminal(const QByteArray &bytes)
{
    const QList<uint> text = QString::fromUtf8(bytes).toUcs4();
    return !bytes.isValidUtf8() || std::any_of(text.begin(), text.end(), [](char32_t c) {
        return (QChar::category(c) == QChar::Other_Control && c != '\n' && c != '\t') ||
               isBidiControl(c);
    });
}

Finding readUserText(const QByteArray &input)
{
    const QByteArray shown = filterInTwoParts(input, 0);
    if (controlsTerminal(shown))
        return {QStringLiteral("a control character passes the terminal filter"), {}};
    if (shown != filterInTwoParts(input, input.size() / 2))
        return {QStringLiteral("the terminal filter depends on how the input is split"), {}};
    const auto address = parseHostPort(QString::fromUtf8(input), 7443);
    if (address && address->host.size() < 290 &&
        parseHostPort(formatHostPort(address->host, address->port), 1).value_or(HostPort()) !=
            *address)
        return {QStringLiteral("a printed address is read as another one"), {}};
    const auto invitation = install::Invitation::parse(QString::fromUtf8(input));
    if (invitation &&
        install::Invitation::parse(invitation->text()).value_or(install::Invitation()) !=
            *invitation)
        return {QStringLiteral("a printed token is read as another one"), {}};
    const auto text = decodeText(input);
    if (text && firstNonUtf8Line(*text) > text->count('\n') + 1)
        return {QStringLiteral("invalid UTF-8 is reported beyond the last line"), {}};
    QByteArray way;
    for (const bool outcome :
         {address.has_value(), invitation.has_value(), text.has_value(), shown == input,
          input.isValidUtf8(), checkJsonNesting(input).has_value(),
          checkTomlNesting(input).has_value()})
        way += outcome ? '1' : '0';
    return {{}, way};
}

QByteArrayList userTexts()
{
    return {
        "[fd44::1%eth0]:7443",
        "deck.example.org:1",
        "qd1." + QByteArray(32, 'a') + '.' + QByteArray(64, '0') + "@10.0.0.11,[fd00::1]:7444",
        "\xef\xbb\xbf[Unit]\r\nDescription=\x1b]0;x\x07 \xc2\x9b \xe2\x80\xae \xf0\x9f\x98\x80\r",
        QByteArray("\xff\xfe#\0c\0", 6),
        QByteArray(99, '[') + R"({"a\"": "\\", "b": [1, 2]})",
        "a.b = \"\"\"x\\\"\"\"\"\" # [\nc = '''.'''\nd = {e = ['f']}\n"};
}

} // namespace

Target userTextTarget()
{
    return {"user-text", userTexts, readUserText};
}

} // namespace qd::fuzz
