using Terminal.Gui.Input;
using Terminal.Gui.ViewBase;
using Terminal.Gui.Views;

namespace ClusterMonitor.Tui.Forms;

/// <summary>Displays a form using the dashboard theme. Terminal.Gui handles editing, buttons, focus and mouse input.</summary>
internal sealed class FormView : View
{
    private const int DefaultWidth = 92;
    private const int MinLabelWidth = 14;
    private const int MaxLabelWidth = 26;
    private const int MaxErrorLines = 3;

    private readonly AppState _state;
    private readonly Theme _theme;
    private readonly Action _onChanged;
    private readonly FormAction? _saveAction;

    /// <summary>The controls are created when they first become visible, because a form has fields for every type of its entry.</summary>
    private readonly Dictionary<FormField, View> _controls = [];
    private readonly List<Button> _buttons = [];

    /// <summary>The lines of the scrolling area. Each field has an optional heading, its control and the lines of its error.</summary>
    private readonly List<Line> _lines = [];
    private Button? _pressedButton;
    private int _labelWidth = MinLabelWidth;
    private int _firstLine;
    private int _fieldRows;
    private int _hintRows;
    private int _top = int.MaxValue;

    /// <param name="onChanged">Called after a field changes or an action runs.</param>
    public FormView(Form form, AppState state, Theme theme, Action onChanged)
    {
        Form = form;
        _state = state;
        _theme = theme;
        _onChanged = onChanged;
        _saveAction = form.Actions.FirstOrDefault(
            action => action.Name == "Save" || action.Name.StartsWith("Create ", StringComparison.Ordinal));
        CanFocus = true;
        form.FieldToFocus ??= form.Fields.FirstOrDefault(field => field.IsVisible);
        foreach (var action in form.Actions)
        {
            var button = new FormButton(theme) { Text = action.Name, ShadowStyle = null };
            button.Accepting += (_, e) =>
            {
                e.Handled = true;
                _pressedButton = button;
                Run(action);
            };
            _buttons.Add(button);
            Add(button);
        }
    }

    public Form Form { get; }

    private FormField? FocusedField => _controls.FirstOrDefault(control => control.Value.HasFocus).Key;

    /// <summary>
    /// Wraps the message of a form. A join command that does not fit covers the border and is continued with backslashes, so that it can
    /// be selected at once and pasted into a shell.
    /// </summary>
    public static List<(string Line, bool CoversBorder)> WrapMessage(string text, int formWidth) =>
    [
        .. text.Split('\n').SelectMany(line => IsJoinCommand(line) && line.Length > formWidth - 4
            ? SplitCommand(line, Math.Max(1, formWidth - 1)).Select(part => (part, true))
            : TextWrapper.Wrap(line, formWidth - 4).Select(part => (part, false))),
    ];

    /// <summary>Lays out the form for the specified screen size.</summary>
    public void Arrange(int width, int height)
    {
        FocusNextButtonOnSuccess();
        Form.RemoveCorrectedErrors();
        var fields = Form.Fields.Where(field => field.IsVisible).ToList();

        // Widen the form so that a join command fits on one line and is easy to copy.
        var joinCommandWidth = Form.Message.Text.Split('\n').Max(line => IsJoinCommand(line) ? line.Length + 4 : 0);
        var formWidth = Math.Min(Math.Max(DefaultWidth, joinCommandWidth), width);
        var longestLabel = fields.Select(field => field.Label.Length + 2).DefaultIfEmpty().Max();
        _labelWidth = Math.Min(Math.Max(_labelWidth, longestLabel), Math.Clamp(formWidth / 2, MinLabelWidth, MaxLabelWidth));
        var valueWidth = Math.Max(1, formWidth - _labelWidth - 4);
        _lines.Clear();
        foreach (var field in fields)
        {
            if (field.Section.Length > 0 && field.Section != _lines.LastOrDefault()?.Field.Section)
            {
                _lines.Add(new Line(field, IsHeading: true));
            }

            _lines.Add(new Line(field));
            _lines.AddRange(TextWrapper.Wrap(field.Error, valueWidth - 2).Take(MaxErrorLines).Select(line => new Line(field, line)));
        }

        // The border and the buttons take 3 rows. The preview is clipped first. The message leaves half of the rest to the fields.
        _hintRows = height >= 20 && fields.Exists(field => GetHint(field).Length > formWidth - 4) ? 2 : 1;
        var messageRows = Math.Max(1, WrapMessage(Form.Message.Text, formWidth).Count);
        var freeRows = height - 3 - _hintRows;
        _fieldRows = Math.Min(_lines.Count, Math.Max(1, Math.Max(freeRows - messageRows, freeRows / 2)));
        var formHeight = Math.Min(height, _lines.Count + _hintRows + messageRows + Form.PreviewHeight + 4);

        // The form does not move down when it shrinks, so that the focused field stays in place.
        _top = Math.Min(_top, (height - formHeight) / 2);
        Frame = new System.Drawing.Rectangle((width - formWidth) / 2, _top, formWidth, formHeight);
        ArrangeFields(valueWidth);

        var x = 2;
        foreach (var button in _buttons)
        {
            button.Frame = new System.Drawing.Rectangle(x, formHeight - 2, button.Text.Length + 2, 1);
            x += button.Text.Length + 4;
        }
    }

    protected override bool OnClearingViewport()
    {
        var screen = new Screen(App!.Driver!.GetOutputBuffer()) { Ellipsis = _theme.Ellipsis };
        var bounds = FrameToScreen();
        var area = new Rect(bounds.X, bounds.Y, bounds.Width, bounds.Height);
        screen.Fill(area, _theme.IsMonochrome ? Rgb.Default : _theme.Panel);
        var keys = _lines.Count == 0 ? (Form.Actions.Any(action => action.Name == "Close") ? "Esc close" : "Esc cancel")
            : _saveAction is null ? "Tab next  Esc cancel"
            : $"Tab next  Ctrl+S {(_saveAction.Name == "Save" ? "save" : "create")}  Esc cancel";
        var inner = Panel.Draw(screen, area, _theme, Form.Title, keys, highlighted: true);
        DrawFields(screen, inner);

        var nextRow = inner.Y + _fieldRows;
        var hint = FocusedField is { } focused ? GetHint(focused) : _lines.Count > 0 ? GetButtonHint() : "";
        DrawLines(TextWrapper.Wrap(hint, inner.Width - 2).Take(_hintRows), _theme.Muted);
        nextRow = inner.Y + _fieldRows + _hintRows;
        var messageColor = Form.Message.IsSuccess switch { true => _theme.Success, false => _theme.Error, _ => _theme.Text };
        foreach (var (line, coversBorder) in WrapMessage(Form.Message.Text, area.Width).Take(inner.Bottom - 1 - nextRow))
        {
            var margin = coversBorder ? 0 : 2;
            var text = coversBorder ? line.PadRight(area.Width) : line;
            screen.DrawField(area.X + margin, nextRow++, text, area.Width - (2 * margin), new Style(messageColor));
        }

        Form.DrawPreview(screen, new Rect(inner.X, nextRow, inner.Width, Math.Max(0, inner.Bottom - 1 - nextRow)), _theme);
        return true;

        void DrawLines(IEnumerable<string> lines, uint color)
        {
            foreach (var line in lines.Take(inner.Bottom - 1 - nextRow))
            {
                screen.DrawText(inner.X + 1, nextRow++, line, new Style(color), inner.Width - 2);
            }
        }
    }

    protected override bool OnKeyDown(Key key)
    {
        if (key == Key.Esc)
        {
            _state.Form = null;
            _onChanged();
            return true;
        }

        var action = key == Key.S.WithCtrl ? _saveAction
            : key.TypedRune is { } typed ? Form.Actions.FirstOrDefault(a => a.ShortcutKeys.EnumerateRunes().Contains(typed))
            : null;
        if (action is not null)
        {
            Run(action);
            return true;
        }

        var delta = key == Key.Tab || key == Key.CursorDown ? 1
            : key == Key.Tab.WithShift || key == Key.CursorUp ? -1
            : FocusedField is not null ? 0
            : key == Key.CursorRight ? 1
            : key == Key.CursorLeft ? -1
            : 0;
        if (delta != 0)
        {
            MoveFocus(delta);
        }

        return delta != 0;
    }

    protected override bool OnMouseEvent(Mouse mouse)
    {
        var delta = mouse.Flags.HasFlag(MouseFlags.WheeledDown) ? 1 : mouse.Flags.HasFlag(MouseFlags.WheeledUp) ? -1 : 0;
        if (delta != 0)
        {
            MoveFocus(delta);
        }

        return true;
    }

    private static bool IsJoinCommand(string line) =>
        line.Contains("--token ", StringComparison.Ordinal) || line.StartsWith(InstallCommand.Prefix, StringComparison.Ordinal);

    private static IEnumerable<string> SplitCommand(string command, int maxLength)
    {
        while (command.Length > maxLength)
        {
            // A trailing backslash would escape the line continuation.
            var length = maxLength > 1 && command[maxLength - 1] == '\\' ? maxLength - 1 : maxLength;
            yield return command[..length] + '\\';
            command = command[length..];
        }

        yield return command;
    }

    private static string GetHint(FormField field) => field.Hint.Length > 0 ? field.Hint
        : field.IsCheckBox ? "Space turns this on or off"
        : field.Options.Count > 0 ? "Select with Left, Right or the first letter"
        : "";

    private string GetButtonHint()
    {
        if (_buttons.Find(button => button.HasFocus) is not { Text: [var first, .. var rest] name })
        {
            return "";
        }

        var description = Form.Actions.FirstOrDefault(action => action.Name == name)?.GetDescription();
        return $"Press Enter to {description ?? $"{char.ToLowerInvariant(first)}{rest}"}";
    }

    private void Run(FormAction action)
    {
        action.Run(_state);
        _onChanged();
    }

    private void FocusNextButtonOnSuccess()
    {
        if (_pressedButton is not { } pressed || Form.Message.IsSuccess is not { } succeeded)
        {
            return;
        }

        _pressedButton = null;
        if (succeeded && pressed.HasFocus)
        {
            _buttons.ElementAtOrDefault(_buttons.IndexOf(pressed) + 1)?.SetFocus();
        }
    }

    private void MoveFocus(int delta)
    {
        var fields = Form.Fields.Where(field => field.IsVisible).ToList();
        var count = fields.Count + _buttons.Count;
        var current = FocusedField is { } focused ? fields.IndexOf(focused) : fields.Count + _buttons.FindIndex(button => button.HasFocus);
        var next = (current + delta + count) % Math.Max(1, count);
        Form.FieldToFocus = fields.ElementAtOrDefault(next);
        _buttons.ElementAtOrDefault(next - fields.Count)?.SetFocus();
        _onChanged();
    }

    private void ArrangeFields(int valueWidth)
    {
        if ((Form.FieldToFocus ?? FocusedField) is { } target && _lines.FindIndex(line => line.Field == target) is >= 0 and var first)
        {
            // Also show the error of the focused field and the line after it.
            var last = _lines.FindLastIndex(line => line.Field == target) + 1;
            if (_fieldRows == 1 && _lines[first].IsHeading)
            {
                first++;
            }

            _firstLine = Math.Min(first, Math.Max(_firstLine, last - _fieldRows + 1));
        }

        _firstLine = Math.Clamp(_firstLine, 0, _lines.Count - _fieldRows);
        var shown = new HashSet<View>();
        foreach (var (row, (field, _, _)) in _lines.Skip(_firstLine).Take(_fieldRows).Index().Where(line => line.Item.IsControl))
        {
            var control = GetControl(field);
            (control as FormTextField)?.LoadText();
            (control as FormCheckBox)?.LoadValue();
            control.Visible = true;
            control.Frame = new System.Drawing.Rectangle(_labelWidth + 2, 1 + row, valueWidth, 1);
            shown.Add(control);
        }

        // A view cannot have the focus until it is added to the window.
        if (SuperView is not null && Form.FieldToFocus is { } requested)
        {
            Form.FieldToFocus = null;
            if (_controls.GetValueOrDefault(requested) is { HasFocus: false } control)
            {
                control.SetFocus();
                (control as TextField)?.SelectAll();
            }
        }

        foreach (var control in _controls.Values.Except(shown))
        {
            control.Visible = false;
        }
    }

    private View GetControl(FormField field)
    {
        if (!_controls.TryGetValue(field, out var control))
        {
            control = field.IsCheckBox ? new FormCheckBox(field, _theme, _onChanged)
                : field.Options.Count > 0 ? new FormOptionSelector(field, _theme, _onChanged) { CanFocus = true }
                : new FormTextField(field, _theme, _onChanged);
            control.KeyDown += (_, key) =>
            {
                if (key == Key.Enter)
                {
                    key.Handled = true;
                    MoveFocus(1);
                }
            };

            // Terminal.Gui would move the focus to a visible view that is added.
            control.Visible = false;
            _controls.Add(field, control);
            Add(control);
        }

        return control;
    }

    private void DrawFields(Screen screen, Rect inner)
    {
        var focused = FocusedField;
        for (var row = 0; row < _fieldRows; row++)
        {
            var (field, error, isHeading) = _lines[_firstLine + row];
            var (x, y) = (inner.X + 1, inner.Y + row);
            if (isHeading)
            {
                screen.DrawField(x, y, field.Section.ToUpperInvariant(), inner.Width - 2, new Style(_theme.Text).Bold);
            }
            else if (error is null)
            {
                var style = new Style(field.Error.Length > 0 ? _theme.Error : field == focused ? _theme.Accent : _theme.Muted);
                screen.DrawField(x, y, field.Label, _labelWidth - 1, field == focused ? style.Bold : style);
            }
            else
            {
                var marker = _lines[_firstLine + row - 1].Error is null ? "! " : "  ";
                screen.DrawText(x + _labelWidth, y, marker + error, new Style(_theme.Error), Math.Max(0, inner.Width - _labelWidth - 2));
            }
        }

        if (_firstLine > 0)
        {
            screen.Put(inner.Right, inner.Y, _theme.SortAscendingGlyph, new Style(_theme.Accent));
        }

        if (_firstLine + _fieldRows < _lines.Count)
        {
            screen.Put(inner.Right, inner.Y + _fieldRows - 1, _theme.SortDescendingGlyph, new Style(_theme.Accent));
        }
    }

    private sealed record Line(FormField Field, string? Error = null, bool IsHeading = false)
    {
        public bool IsControl => Error is null && !IsHeading;
    }
}
