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
        TextChanged += (_, _) =>
        {
            if (!_isLoading)
            {
                field.Text = _loadedText = Text;
                field.OnEdited?.Invoke();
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
        if (key != Key.Enter)
        {
            return base.OnKeyDown(key);
        }

        SuperView?.AdvanceFocus(NavigationDirection.Forward, TabBehavior.TabStop);
        _onChanged();
        return true;
    }

    protected override bool OnClearingViewport() => true;

    protected override bool OnDrawingContent(DrawContext? context)
    {
        var bounds = FrameToScreen();
        var textElements = StringInfo.ParseCombiningCharacters(Text);
        var cursor = InsertionPoint < textElements.Length ? textElements[InsertionPoint] : Text.Length;
        InputLineRenderer.Draw(
            new Screen(App!.Driver!.GetOutputBuffer()),
            new Rect(bounds.X, bounds.Y, bounds.Width, 1),
            _field.IsMasked ? new string('*', Text.Length) : Text,
            HasFocus ? cursor : -1,
            _theme);
        return true;
    }
}

internal sealed class FormOptionSelector(FormField field, Theme theme, Action onChanged) : View
{
    protected override bool OnKeyDown(Key key)
    {
        var delta = key == Key.CursorRight || key == Key.Space ? 1
            : key == Key.CursorLeft ? -1
            : 0;
        if (key == Key.Enter)
        {
            SuperView?.AdvanceFocus(NavigationDirection.Forward, TabBehavior.TabStop);
        }

        MoveSelection(delta);
        return delta != 0 || key == Key.Enter;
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

        foreach (var option in field.Options.Skip(first).Take(count))
        {
            var isSelected = option == field.Text;
            var style = isSelected
                ? new Style(theme.Text, theme.Selection, (HasFocus ? TextStyle.Bold : TextStyle.None) | theme.SelectionAttributes)
                : new Style(theme.Muted);
            x = screen.DrawText(x, bounds.Y, $" {option} ", style, bounds.Right - x) + 1;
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
            var optionWidth = field.Options[i].Length + 3;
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

        return (first, field.Options.Count - first);
    }

    private void MoveSelection(int delta)
    {
        if (delta != 0)
        {
            var index = field.Options.ToList().IndexOf(field.Text);
            field.Text = field.Options[(index + delta + field.Options.Count) % field.Options.Count];
            field.OnEdited?.Invoke();
        }

        onChanged();
    }
}

internal sealed class FormButton(Theme theme) : Button
{
    protected override bool OnClearingViewport()
    {
        var bounds = FrameToScreen();
        var style = HasFocus
            ? new Style(
                theme.IsMonochrome ? Rgb.Default : theme.Panel,
                theme.IsMonochrome ? Rgb.Default : theme.Accent,
                TextStyle.Bold | theme.SelectionAttributes)
            : new Style(theme.Accent, theme.IsMonochrome ? Rgb.Default : theme.Selection);
        new Screen(App!.Driver!.GetOutputBuffer()).DrawText(bounds.X, bounds.Y, $" {Text} ", style);
        return true;
    }

    protected override bool OnDrawingText(DrawContext? context) => true;
}
