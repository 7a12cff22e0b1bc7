using Terminal.Gui.Drawing;
using Terminal.Gui.Input;
using Terminal.Gui.ViewBase;
using Terminal.Gui.Views;

namespace ClusterMonitor.Tui.Forms;

internal sealed class FormTextField : TextField
{
    private readonly FormField _field;
    private readonly Theme _theme;
    private readonly Action _onChanged;
    private string? _loadedText;
    private bool _isLoading;

    public FormTextField(FormField field, Theme theme, Action onChanged)
    {
        _field = field;
        _theme = theme;
        _onChanged = onChanged;
        Autocomplete = null;
        LoadText();

        // Ctrl+C and Ctrl+Z are reserved as global dashboard shortcuts.
        KeyBindings.Remove(Key.C.WithCtrl);
        KeyBindings.Remove(Key.Z.WithCtrl);

        // The readline keys that the command line and the filter also accept.
        KeyBindings.ReplaceCommands(Key.U.WithCtrl, Command.DeleteAll);
        KeyBindings.ReplaceCommands(Key.W.WithCtrl, Command.KillWordLeft);
        KeyBindings.ReplaceCommands(Key.A.WithCtrl, Command.LeftStart);
        TextChanged += (_, _) =>
        {
            if (!_isLoading)
            {
                field.Edit(_loadedText = Text);
                onChanged();
            }
        };
    }

    /// <summary>Shows the text of the field if the form has changed it.</summary>
    public void LoadText()
    {
        if (_loadedText != _field.Text)
        {
            _isLoading = true;
            Text = _loadedText = _field.Text;
            InsertionPoint = int.MaxValue;
            _isLoading = false;
        }
    }

    protected override bool OnKeyDown(Key key)
    {
        SetNeedsDraw(); // Redraw because the cursor may move.
        return base.OnKeyDown(key);
    }

    // Terminals send the line breaks of pasted text as carriage returns.
    protected override string OnSanitizingPaste(string raw) =>
        base.OnSanitizingPaste(_field.IsMultiline ? Config.QuotedText.Quote(raw.ReplaceLineEndings("\n")) : raw);

    protected override bool OnClearingViewport() => true;

    protected override bool OnDrawingContent(DrawContext? context)
    {
        var bounds = FrameToScreen();
        var textElements = StringInfo.ParseCombiningCharacters(Text);
        var cursor = InsertionPoint < textElements.Length ? textElements[InsertionPoint] : Text.Length;
        var screen = new Screen(App!.Driver!.GetOutputBuffer()) { Ellipsis = _theme.Ellipsis };
        var text = _field.IsMasked && Text != ConfigFields.SecretPlaceholder ? new string('*', Text.Length) : Text;
        var width = Math.Min(bounds.Width, DisplayWidth.GetTextWidth(text));
        var x = bounds.X + width;
        if (!HasFocus)
        {
            screen.DrawField(bounds.X, bounds.Y, text, width, new Style(_theme.Text));
        }
        else if (width > 0 && SelectedLength >= textElements.Length)
        {
            screen.DrawField(bounds.X, bounds.Y, text, width, new Style(_theme.Text, Attributes: TextStyle.Reverse));
        }
        else
        {
            x = InputLineRenderer.Draw(screen, new Rect(bounds.X, bounds.Y, bounds.Width, 1), text, cursor, _theme);
        }

        var note = Text.Length > 0 ? (FormField.IsNumber(Text.Trim()) ? _field.Unit : "")
            : _field.Default.Length > 0 ? $"(default: {_field.Default})"
            : _field.IsRequired ? "(required)" : "";
        x = Math.Max(x, bounds.X + (width > 0 ? width + 1 : 0));
        screen.DrawText(x, bounds.Y, note, new Style(_theme.Muted), Math.Max(0, bounds.Right - x));
        return true;
    }
}

internal sealed class FormCheckBox : CheckBox
{
    private readonly FormField _field;
    private readonly Theme _theme;

    public FormCheckBox(FormField field, Theme theme, Action onChanged)
    {
        _field = field;
        _theme = theme;
        LoadValue();
        ValueChanged += (_, _) =>
        {
            if ((Value == CheckState.Checked) != field.IsChecked)
            {
                field.Edit(field.IsChecked ? FormField.Off : FormField.On);
                onChanged();
            }
        };
    }

    public void LoadValue() => Value = _field.IsChecked ? CheckState.Checked : CheckState.UnChecked;

    protected override bool OnClearingViewport()
    {
        var bounds = FrameToScreen();
        var style = new Style(_theme.Text, Attributes: HasFocus ? TextStyle.Reverse : TextStyle.None);
        new Screen(App!.Driver!.GetOutputBuffer()).DrawText(bounds.X, bounds.Y, _field.IsChecked ? "[x]" : "[ ]", style);
        return true;
    }

    protected override bool OnDrawingText(DrawContext? context) => true;
}

/// <summary>Shows the options on one line, in pages. Terminal.Gui's selector needs a view per option and cannot scroll.</summary>
internal sealed class FormOptionSelector(FormField field, Theme theme, Action onChanged) : View
{
    private IReadOnlyList<string> Labels => @field.OptionLabels.Count > 0 ? @field.OptionLabels : @field.Options;

    protected override bool OnKeyDown(Key key)
    {
        var delta = key == Key.CursorRight || key == Key.Space ? 1
            : key == Key.CursorLeft ? -1
            : key.TypedRune is { } typed ? GetDistanceTo(typed.ToString())
            : 0;
        if (delta != 0)
        {
            MoveSelection(delta);
        }

        return delta != 0;
    }

    protected override bool OnMouseEvent(Mouse mouse)
    {
        if (!mouse.Flags.HasFlag(MouseFlags.LeftButtonPressed))
        {
            return false;
        }

        SetFocus();
        MoveSelection(1);
        return true;
    }

    protected override bool OnClearingViewport()
    {
        var bounds = FrameToScreen();
        var screen = new Screen(App!.Driver!.GetOutputBuffer());
        var (first, count) = GetVisibleRange(bounds.Width);
        var x = first > 0 ? screen.DrawText(bounds.X, bounds.Y, "<", new Style(theme.Accent)) : bounds.X;
        if (first + count < field.Options.Count)
        {
            screen.DrawText(bounds.Right - 1, bounds.Y, ">", new Style(theme.Accent));
        }

        foreach (var (option, label) in field.Options.Zip(Labels).Skip(first).Take(count))
        {
            var isSelected = option == field.Text;
            var style = isSelected
                ? new Style(theme.Text, theme.Selection, (HasFocus ? TextStyle.Bold : TextStyle.None) | theme.SelectionAttributes)
                : new Style(theme.Muted);
            x = screen.DrawText(x, bounds.Y, isSelected ? $"[{label}]" : $" {label} ", style, bounds.Right - x) + 1;
        }

        return true;
    }

    /// <summary>Splits the options into pages that fit between the two scroll markers, and returns the page with the selection.</summary>
    private (int First, int Count) GetVisibleRange(int width)
    {
        var selected = field.Options.ToList().IndexOf(field.Text);
        int first = 0, usedWidth = 0;
        for (var i = 0; i < field.Options.Count; i++)
        {
            var optionWidth = Labels[i].Length + 3;
            if (i > first && usedWidth + optionWidth > width - 1)
            {
                if (selected < i)
                {
                    return (first, i - first);
                }

                first = i;
                usedWidth = 0;
            }

            usedWidth += optionWidth;
        }

        // Fill the last page with the preceding options.
        while (first > 0 && usedWidth + Labels[first - 1].Length + 3 <= width - 1)
        {
            usedWidth += Labels[--first].Length + 3;
        }

        return (first, field.Options.Count - first);
    }

    /// <summary>Returns the distance to the next option whose label starts with a prefix, or 0 if there is none.</summary>
    private int GetDistanceTo(string prefix)
    {
        var selected = field.Options.ToList().IndexOf(field.Text);
        return Enumerable.Range(1, Labels.Count)
            .FirstOrDefault(delta => Labels[(selected + delta) % Labels.Count].StartsWith(prefix, StringComparison.OrdinalIgnoreCase));
    }

    private void MoveSelection(int delta)
    {
        var index = field.Options.ToList().IndexOf(field.Text);
        field.Edit(field.Options[(index + delta + field.Options.Count) % field.Options.Count]);
        onChanged();
    }
}

internal sealed class FormButton(Theme theme) : Button
{
    protected override bool OnClearingViewport()
    {
        var bounds = FrameToScreen();
        var style = HasFocus
            ? theme.GetBadgeStyle(theme.Accent)
            : new Style(theme.Accent, theme.IsMonochrome ? Rgb.Default : theme.Selection);
        new Screen(App!.Driver!.GetOutputBuffer()).DrawText(bounds.X, bounds.Y, $" {Text} ", style);
        return true;
    }

    protected override bool OnDrawingText(DrawContext? context) => true;
}
