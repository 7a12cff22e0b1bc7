using Google.Protobuf;

namespace ClusterMonitor.Tui.State;

/// <param name="IsSuccess">True for success, false for an error, or null for a neutral message.</param>
internal readonly record struct FormMessage(string Text, bool? IsSuccess = null);

/// <param name="hint">The help text shown while the field has focus.</param>
internal sealed class FormField(string label, string text, string hint)
{
    public const string On = "on";
    public const string Off = "off";

    public string Label { get; } = label;
    public string Hint { get; } = hint;
    public string Text { get; set; } = text;

    /// <summary>The allowed values, or an empty list if the field accepts any text.</summary>
    public IReadOnlyList<string> Options { get; init; } = [];

    /// <summary>The display names of <see cref="Options"/>, in the same order. If empty, the values are displayed.</summary>
    public IReadOnlyList<string> OptionLabels { get; init; } = [];

    /// <summary>Gets whether the field is a check box, whose text is <see cref="On"/> or <see cref="Off"/>.</summary>
    public bool IsCheckBox { get; init; }

    public bool IsChecked => Text == On;

    /// <summary>Gets whether the text is masked on the screen.</summary>
    public bool IsMasked { get; init; }

    /// <summary>Gets whether pasted text keeps its line breaks. It is then shown as a quoted string.</summary>
    public bool IsMultiline { get; init; }

    /// <summary>Gets the heading that is shown above the first visible field of a section, or an empty string.</summary>
    public string Section { get; init; } = "";

    public bool IsRequired { get; init; }

    /// <summary>Gets or sets the unit that is shown after a bare number.</summary>
    public string Unit { get; set; } = "";

    /// <summary>Gets or sets the value that applies if the field is empty, or a description of it.</summary>
    public string Default { get; set; } = "";

    /// <summary>Gets or sets the error that is shown below the field. Editing the field clears it.</summary>
    public string Error { get; set; } = "";

    /// <summary>Gets or sets a function that returns the error for a trimmed, non-empty text, or null if the text is valid.</summary>
    public Func<string, string?>? Validate { get; set; }

    /// <summary>Gets or sets a callback that runs after the user changes the text. It can change the text of other fields.</summary>
    public Action? OnEdited { get; set; }

    /// <summary>Determines whether the field applies, given the values of the other fields.</summary>
    public Func<bool> IsApplicable { get; init; } = static () => true;

    /// <summary>Determines whether an applicable field is collapsed. A field with an error is always shown.</summary>
    public Func<bool> IsCollapsed { get; init; } = static () => false;

    public bool IsVisible => IsApplicable() && (Error.Length > 0 || !IsCollapsed());

    public static FormField CreateCheckBox(string label, bool isChecked, string hint) =>
        new(label, isChecked ? On : Off, hint) { IsCheckBox = true };

    public static bool IsNumber(string text) =>
        double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number);

    /// <summary>Applies a change that the user made.</summary>
    public void Edit(string text)
    {
        Text = text;
        Error = "";
        OnEdited?.Invoke();
    }

    /// <summary>Returns the error for the current text, or an empty string if the text is valid or the field does not apply.</summary>
    public string FindError() => !IsApplicable() ? ""
        : Text.Trim() is { Length: > 0 } trimmed ? Validate?.Invoke(trimmed) ?? ""
        : IsRequired ? "required" : "";
}

internal sealed record FormAction(string Name, Action<AppState> Run)
{
    /// <summary>The characters that trigger the action when no text field has focus.</summary>
    public string ShortcutKeys { get; init; } = "";

    /// <summary>Gets a function that returns what the action does, such as "create another command", or null to use its name.</summary>
    public Func<string?> GetDescription { get; init; } = static () => null;
}

internal abstract class Form
{
    private const string FieldErrorsPrefix = "Correct these fields: ";

    public abstract string Title { get; }

    /// <summary>Gets the fields in display order. The list can change while the form is open.</summary>
    public abstract IReadOnlyList<FormField> Fields { get; }

    /// <summary>The form's buttons, with the default button first.</summary>
    public abstract IReadOnlyList<FormAction> Actions { get; }

    public FormMessage Message { get; protected set; } = new("");

    /// <summary>Gets or sets the field that receives the focus before the next frame.</summary>
    public FormField? FieldToFocus { get; set; }

    /// <summary>Gets the number of rows that <see cref="DrawPreview"/> uses if the screen has room for them.</summary>
    public virtual int PreviewHeight => 0;

    public virtual IEnumerable<SeedRequest> GetRequests(AppState state) => [];

    /// <summary>Draws the area between the message and the buttons.</summary>
    public virtual void DrawPreview(Screen screen, Rect area, Theme theme)
    {
    }

    /// <summary>Removes the fields that the user has edited from the list of invalid fields.</summary>
    public void RemoveCorrectedErrors()
    {
        if (Message.Text.StartsWith(FieldErrorsPrefix, StringComparison.Ordinal))
        {
            Message = DescribeErrors(GetInvalidFields());
        }
    }

    /// <summary>Validates all applicable fields and shows each error at its field. Returns true if there are no errors.</summary>
    protected bool ValidateFields()
    {
        foreach (var field in Fields)
        {
            field.Error = field.FindError();
        }

        return !ShowFieldErrors();
    }

    /// <summary>Focuses the first field that has an error. Returns false if there is none.</summary>
    protected bool ShowFieldErrors()
    {
        var invalid = GetInvalidFields();
        if (invalid.Count > 0)
        {
            FieldToFocus = invalid[0];
            Message = DescribeErrors(invalid);
        }

        return invalid.Count > 0;
    }

    private static FormMessage DescribeErrors(List<FormField> invalid) => invalid.Count == 0
        ? new FormMessage("")
        : new FormMessage($"{FieldErrorsPrefix}{string.Join(", ", invalid.Select(field => field.Label.Trim()))}", false);

    private List<FormField> GetInvalidFields() => [.. Fields.Where(field => field.Error.Length > 0 && field.IsApplicable())];
}
