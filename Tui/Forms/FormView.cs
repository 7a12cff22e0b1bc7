using Terminal.Gui.ViewBase;
using Terminal.Gui.Views;

namespace ClusterMonitor.Tui.Forms;

/// <summary>Displays a form using the dashboard theme. Terminal.Gui handles fields, buttons, focus and mouse input.</summary>
internal sealed class FormView : View
{
    private const int DefaultWidth = 92;
    private const int MinLabelWidth = 14;
    private const int MaxLabelWidth = 20;

    private readonly AppState _state;
    private readonly Theme _theme;
    private readonly Action _onChanged;
    private readonly List<(FormField Field, View View)> _fields = [];
    private readonly List<Button> _buttons = [];
    private readonly int _labelWidth;
    private Button? _pressedButton;

    /// <param name="onChanged">Called after a field changes or an action runs.</param>
    public FormView(Form form, AppState state, Theme theme, Action onChanged)
    {
        Form = form;
        _state = state;
        _theme = theme;
        _onChanged = onChanged;
        _labelWidth = Math.Clamp(form.Fields.Select(f => f.Label.Length + 2).DefaultIfEmpty().Max(), MinLabelWidth, MaxLabelWidth);
        CanFocus = true;
        foreach (var field in form.Fields)
        {
            View view = field.Options.Count > 0
                ? new FormOptionSelector(field, theme, onChanged) { CanFocus = true }
                : new FormTextField(field, theme, onChanged);
            _fields.Add((field, view));
            Add(view);
        }

        foreach (var action in form.Actions)
        {
            var button = new FormButton(theme) { Text = action.Name, ShadowStyle = null };
            button.Accepting += (_, e) =>
            {
                e.Handled = true;
                _pressedButton = button;
                action.Run(state);
                onChanged();
            };
            _buttons.Add(button);
            Add(button);
        }
    }

    public Form Form { get; }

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

    /// <summary>Lays out the form for the specified screen size.</summary>
    public void Arrange(int width, int height)
    {
        FocusNextButtonOnSuccess();
        var visibleFields = _fields.Where(f => f.Field.IsApplicable()).ToList();

        // Widen the form so that a join command fits on one line and is easy to copy.
        var joinCommandWidth = Form.Message.Text.Split('\n').Max(l => l.Contains("--token", StringComparison.Ordinal) ? l.Length + 4 : 0);
        var formWidth = Math.Min(Math.Max(DefaultWidth, joinCommandWidth), width);
        var messageLines = TextWrapper.Wrap(Form.Message.Text, formWidth - 4);

        // The height includes the border, fields, hint, message and buttons. On a small screen, the message is clipped first, then the
        // fields farthest from the focus.
        var formHeight = Math.Min(height, visibleFields.Count + Math.Max(1, messageLines.Count) + Form.PreviewHeight + 5);
        var fieldRows = Math.Max(1, formHeight - 4);
        var focused = Math.Max(0, visibleFields.FindIndex(f => f.View.HasFocus));

        // Keep the next field visible, because a hidden field cannot receive the focus.
        var firstVisible = Math.Clamp(focused - fieldRows + Math.Min(2, fieldRows), 0, Math.Max(0, visibleFields.Count - fieldRows));
        Frame = new System.Drawing.Rectangle((width - formWidth) / 2, (height - formHeight) / 2, formWidth, formHeight);
        foreach (var (field, view) in _fields)
        {
            (view as FormTextField)?.LoadText();
            var row = visibleFields.FindIndex(f => f.Field == field) - firstVisible;
            view.Visible = row >= 0 && row < fieldRows;
            view.Frame = new System.Drawing.Rectangle(_labelWidth + 2, 1 + Math.Max(0, row), Math.Max(1, formWidth - _labelWidth - 4), 1);
        }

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
        var inner = Panel.Draw(
            screen, area, _theme, Form.Title, _fields.Count > 0 ? "Tab next  Esc cancel" : "Esc cancel", highlighted: true);
        var nextRow = inner.Y;
        foreach (var (field, view) in _fields.Where(f => f.View.Visible))
        {
            var y = area.Y + view.Frame.Y;
            screen.DrawField(
                inner.X + 1, y, field.Label, _labelWidth - 1, view.HasFocus ? new Style(_theme.Accent).Bold : new Style(_theme.Muted));
            nextRow = y + 1;
        }

        var hint = _fields.FirstOrDefault(f => f.View.HasFocus).Field?.Hint ?? (Form.Fields.Count > 0 ? "Press Enter to confirm" : "");
        if (nextRow < inner.Bottom - 1)
        {
            screen.DrawField(
                inner.X + _labelWidth + 1, nextRow++, hint, Math.Max(0, inner.Width - _labelWidth - 2), new Style(_theme.Muted));
        }

        var messageStyle = new Style(Form.Message.IsSuccess switch { true => _theme.Success, false => _theme.Error, _ => _theme.Text });
        foreach (var line in TextWrapper.Wrap(Form.Message.Text, inner.Width - 2))
        {
            if (nextRow >= inner.Bottom - 1)
            {
                break;
            }

            screen.DrawText(inner.X + 1, nextRow++, line, messageStyle, inner.Width - 2);
        }

        Form.DrawPreview(screen, new Rect(inner.X, nextRow, inner.Width, Math.Max(0, inner.Bottom - 1 - nextRow)), _theme);

        return true;
    }

    protected override bool OnKeyDown(Key key)
    {
        if (key == Key.Esc)
        {
            _state.Form = null;
            _onChanged();
            return true;
        }

        if (key.TypedRune is { } typed && Form.Actions.FirstOrDefault(a => a.ShortcutKeys.EnumerateRunes().Contains(typed)) is { } action)
        {
            action.Run(_state);
            _onChanged();
            return true;
        }

        var navigation = key == Key.Tab || key == Key.CursorDown || key == Key.CursorRight ? NavigationDirection.Forward
            : key == Key.Tab.WithShift || key == Key.CursorUp || key == Key.CursorLeft ? NavigationDirection.Backward
            : (NavigationDirection?)null;
        if (navigation is not { } direction)
        {
            return false;
        }

        AdvanceFocus(direction, TabBehavior.TabStop);
        _onChanged();
        return true;
    }
}
