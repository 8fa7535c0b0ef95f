// SPDX-License-Identifier: GPL-3.0-or-later
#include "screen.h"

#include "cells.h"

#include <QHash>
#include <algorithm>

namespace qd::terminal {
namespace {

constexpr qsizetype kLongestTitle = 200;

VTermModifier modifiersOf(int modifiers)
{
    int out = VTERM_MOD_NONE;
    out |= (modifiers & Qt::ShiftModifier) != 0 ? VTERM_MOD_SHIFT : 0;
    out |= (modifiers & Qt::AltModifier) != 0 ? VTERM_MOD_ALT : 0;
    out |= (modifiers & Qt::ControlModifier) != 0 ? VTERM_MOD_CTRL : 0;
    return VTermModifier(out);
}

VTermKey keyOf(int key)
{
    static const QHash<int, VTermKey> keys{
        {Qt::Key_Return, VTERM_KEY_ENTER},  {Qt::Key_Enter, VTERM_KEY_ENTER},
        {Qt::Key_Tab, VTERM_KEY_TAB},       {Qt::Key_Backtab, VTERM_KEY_TAB},
        {Qt::Key_Escape, VTERM_KEY_ESCAPE}, {Qt::Key_Backspace, VTERM_KEY_BACKSPACE},
        {Qt::Key_Up, VTERM_KEY_UP},         {Qt::Key_Down, VTERM_KEY_DOWN},
        {Qt::Key_Left, VTERM_KEY_LEFT},     {Qt::Key_Right, VTERM_KEY_RIGHT},
        {Qt::Key_Insert, VTERM_KEY_INS},    {Qt::Key_Delete, VTERM_KEY_DEL},
        {Qt::Key_Home, VTERM_KEY_HOME},     {Qt::Key_End, VTERM_KEY_END},
        {Qt::Key_PageUp, VTERM_KEY_PAGEUP}, {Qt::Key_PageDown, VTERM_KEY_PAGEDOWN}};
    if (key >= Qt::Key_F1 && key <= Qt::Key_F12)
        return VTermKey(VTERM_KEY_FUNCTION(key - Qt::Key_F1 + 1));
    return keys.value(key, VTERM_KEY_NONE);
}

/// What Ctrl makes of a key: Ctrl+A is 1, Ctrl+[ is 27.
QByteArray controlLetter(int key)
{
    if (key == Qt::Key_Space)
        return QByteArray(1, '\0');
    if (key == Qt::Key_Slash)
        return QByteArray(1, '\x1f');
    const bool hasOne = key >= Qt::Key_At && key <= Qt::Key_Underscore;
    return hasOne ? QByteArray(1, char(key & 0x1f)) : QByteArray();
}

} // namespace

/// What libvterm tells.
struct Screen::Hooks {
    static Screen &of(void *user) { return *static_cast<Screen *>(user); }

    static int damage(VTermRect rect, void *user)
    {
        std::vector<bool> &isOld = of(user).m_isOld;
        for (int row = rect.start_row; row < rect.end_row && row < int(isOld.size()); ++row)
            isOld[size_t(row)] = true;
        return 1;
    }
    /// libvterm 0.1 passes the whole title, later versions pass it in fragments.
    template <class Title>
    static void setTitle(Screen &screen, const Title &title)
    {
        if constexpr (std::is_pointer_v<Title>) {
            screen.m_titleBytes = title;
        } else {
            if (title.initial)
                screen.m_titleBytes.clear();
            screen.m_titleBytes.append(title.str, qsizetype(title.len));
            screen.m_titleBytes.truncate(4 * kLongestTitle); // UTF-8 bytes
            if (!title.final)
                return;
        }
        screen.m_title = QString::fromUtf8(screen.m_titleBytes).left(kLongestTitle);
    }
    static int setProperty(VTermProp what, VTermValue *value, void *user)
    {
        Screen &screen = of(user);
        switch (what) {
        case VTERM_PROP_CURSORVISIBLE:
            screen.m_cursor.isVisible = value->boolean != 0;
            return 1;
        case VTERM_PROP_CURSORBLINK:
            screen.m_cursor.blinks = value->boolean != 0;
            return 1;
        case VTERM_PROP_CURSORSHAPE:
            screen.m_cursor.shape =
                value->number == VTERM_PROP_CURSORSHAPE_UNDERLINE  ? Cursor::Shape::Underline
                : value->number == VTERM_PROP_CURSORSHAPE_BAR_LEFT ? Cursor::Shape::Bar
                                                                   : Cursor::Shape::Block;
            return 1;
        case VTERM_PROP_ALTSCREEN:
            screen.m_isWhole = value->boolean != 0;
            return 1;
        case VTERM_PROP_TITLE:
            setTitle(screen, value->string);
            return 1;
        case VTERM_PROP_MOUSE:
            screen.m_mouse = value->number;
            return 1;
        default:
            return 0;
        }
    }
    static int pushLine(int count, const VTermScreenCell *cells, void *user)
    {
        of(user).m_history.push_back(lineOf(cells, count));
        of(user).forgetOldest();
        return 1;
    }
    static int popLine(int count, VTermScreenCell *cells, void *user)
    {
        std::deque<Line> &history = of(user).m_history;
        if (history.empty())
            return 0;
        fillCells(history.back(), cells, count);
        history.pop_back();
        return 1;
    }
    static void output(const char *bytes, size_t count, void *user)
    {
        of(user).m_output.append(bytes, qsizetype(count));
    }
    static constexpr VTermScreenCallbacks kAll{damage,  nullptr, nullptr,  setProperty,
                                               nullptr, nullptr, pushLine, popLine};
};

Screen::Screen(const Size &size)
    : m_size(size)
    , m_terminal(vterm_new(size.rows, size.columns), vterm_free)
    , m_screen(vterm_obtain_screen(m_terminal.get()))
    , m_rows(size_t(size.rows))
    , m_isOld(size_t(size.rows), true)
{
    vterm_set_utf8(m_terminal.get(), 1);
    vterm_output_set_callback(m_terminal.get(), Hooks::output, this);
    vterm_screen_set_callbacks(m_screen, &Hooks::kAll, this);
    vterm_screen_enable_altscreen(m_screen, 1);
    vterm_screen_set_damage_merge(m_screen, VTERM_DAMAGE_SCREEN);
    vterm_screen_reset(m_screen, 1);
}

Screen::~Screen() = default;

void Screen::write(const QByteArray &bytes)
{
    vterm_input_write(m_terminal.get(), bytes.constData(), size_t(bytes.size()));
    vterm_screen_flush_damage(m_screen);
    findCursor();
}

void Screen::resize(const Size &size)
{
    const Size wanted{std::max(2, size.columns), std::max(1, size.rows)};
    if (wanted == m_size)
        return;
    // libvterm 0.3 aborts if the cursor is outside the screen. CAN ends an unfinished sequence.
    VTermPos at{0, 0};
    vterm_state_get_cursorpos(vterm_obtain_state(m_terminal.get()), &at);
    if (at.row < 0 || at.row >= m_size.rows || at.col < 0 || at.col >= m_size.columns)
        write(QString("\x18\x1b[%1;%2H")
                  .arg(m_cursor.line - screenLine() + 1)
                  .arg(m_cursor.column + 1)
                  .toLatin1());
    vterm_set_size(m_terminal.get(), wanted.rows, wanted.columns);
    vterm_screen_flush_damage(m_screen);
    m_size = wanted;
    m_rows.assign(size_t(wanted.rows), {});
    m_isOld.assign(size_t(wanted.rows), true);
    findCursor();
}

void Screen::findCursor()
{
    VTermPos at{0, 0};
    vterm_state_get_cursorpos(vterm_obtain_state(m_terminal.get()), &at);
    // One that was saved on a larger screen may come back outside of this one.
    m_cursor.line = screenLine() + std::clamp(at.row, 0, m_size.rows - 1);
    m_cursor.column = std::clamp(at.col, 0, m_size.columns - 1);
}

void Screen::forgetOldest()
{
    if (qint64(m_history.size()) <= kMostHistory)
        return;
    m_history.pop_front();
    ++m_forgotten;
}

const Line &Screen::line(qint64 number) const
{
    static const Line none;
    if (number < m_forgotten || number >= endLine())
        return none;
    if (number < screenLine())
        return m_history[size_t(number - m_forgotten)];
    const auto row = size_t(number - screenLine());
    if (m_isOld[row]) {
        std::vector<VTermScreenCell> cells(size_t(m_size.columns));
        VTermPos at{int(row), 0};
        for (; at.col < m_size.columns; ++at.col)
            vterm_screen_get_cell(m_screen, at, &cells[size_t(at.col)]);
        m_rows[row] = lineOf(cells.data(), m_size.columns);
        m_isOld[row] = false;
    }
    return m_rows[row];
}

QString Screen::text(Place from, Place to) const
{
    from.line = std::max(from.line, firstLine());
    QString out;
    for (qint64 number = from.line; number <= to.line && number < endLine(); ++number) {
        const Line &all = line(number);
        const bool isLast = number == to.line;
        const int end = isLast ? std::min(to.column, endOf(all)) : endOf(all);
        out += textOf(all, number == from.line ? from.column : 0, end);
        if (!isLast && endOf(all) < m_size.columns)
            out += u'\n';
    }
    return out;
}

bool Screen::press(int key, int modifiers, const QString &text)
{
    if (const VTermKey named = keyOf(key); named != VTERM_KEY_NONE) {
        int with = modifiersOf(modifiers);
        // Few programs know what these are with Ctrl or Shift, and would take them for text.
        if (named == VTERM_KEY_ENTER || named == VTERM_KEY_BACKSPACE || named == VTERM_KEY_ESCAPE)
            with &= VTERM_MOD_ALT;
        if (key == Qt::Key_Backtab)
            with = VTERM_MOD_SHIFT;
        vterm_keyboard_key(m_terminal.get(), named, VTermModifier(with));
        return true;
    }
    // Windows reports AltGr as Ctrl+Alt. No layout needs it for an ASCII letter or digit.
    constexpr int altGraph = (Qt::ControlModifier | Qt::AltModifier).toInt();
    if (const QChar typed = text.isEmpty() ? QChar() : text[0];
        (modifiers & altGraph) == altGraph &&
        (typed.isPunct() || typed.isSymbol() || typed.unicode() > 0x7f))
        modifiers &= ~altGraph;
    const bool isControl = (modifiers & Qt::ControlModifier) != 0;
    const QByteArray bytes = isControl ? controlLetter(key) : text.toUtf8();
    if (bytes.isEmpty())
        return false;
    if ((modifiers & Qt::AltModifier) != 0)
        m_output += '\x1b';
    m_output += bytes;
    return true;
}

void Screen::paste(const QString &text)
{
    QString clean = text;
    clean.replace(QLatin1String("\r\n"), QLatin1String("\r")).replace(u'\n', u'\r');
    // A text must not be able to end its being pasted, and go on as if it was typed.
    clean.removeIf([](QChar letter) {
        return letter.category() == QChar::Other_Control && letter != u'\r' && letter != u'\t';
    });
    vterm_keyboard_start_paste(m_terminal.get());
    m_output += clean.toUtf8();
    vterm_keyboard_end_paste(m_terminal.get());
}

void Screen::click(int button, bool isDown, int row, int column)
{
    if (!wantsMouse())
        return;
    movePointer(row, column);
    vterm_mouse_button(m_terminal.get(), button, isDown, VTERM_MOD_NONE);
}

void Screen::movePointer(int row, int column)
{
    vterm_mouse_move(m_terminal.get(), row, column, VTERM_MOD_NONE);
}

QByteArray Screen::takeOutput()
{
    return std::exchange(m_output, {});
}

} // namespace qd::terminal
