using Terminal.Gui.Drawing;
using Terminal.Gui.Input;
using Terminal.Gui.ViewBase;
using Terminal.Gui.Views;

namespace ClusterMonitor.Tui.Forms;

internal sealed class FormTextField : TextField
{
    private readonly Theme _theme;
    private readonly Action _onChanged;

    public FormTextField(FormField field, Theme theme, Action onChanged)
    {
        _theme = theme;
        _onChanged = onChanged;
        Autocomplete = null;
        Text = field.Text;
        InsertionPoint = int.MaxValue;

        // Ctrl+C and Ctrl+Z are reserved as global dashboard shortcuts.
        KeyBindings.Remove(Key.C.WithCtrl);
        KeyBindings.Remove(Key.Z.WithCtrl);
        TextChanged += (_, _) =>
        {
            field.Text = Text;
            onChanged();
        };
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
            Text,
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
        var x = bounds.X;
        foreach (var option in field.Options)
        {
            var isSelected = option == field.Text;
            var style = isSelected
                ? new Style(theme.Text, theme.Selection, (HasFocus ? TextStyle.Bold : TextStyle.None) | theme.SelectionAttributes)
                : new Style(theme.Muted);
            x = screen.DrawText(x, bounds.Y, $" {option} ", style, bounds.Right - x) + 1;
        }

        return true;
    }

    private void MoveSelection(int delta)
    {
        if (delta != 0)
        {
            var index = field.Options.ToList().IndexOf(field.Text);
            field.Text = field.Options[(index + delta + field.Options.Count) % field.Options.Count];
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
