using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Forms.Settings;
using Hocon;

namespace ClusterMonitor.Tui.Forms.Boards;

/// <summary>Creates a board from scratch or as a copy of another one.</summary>
internal sealed class NewBoardForm : SettingsForm
{
    public static readonly ConfigKind Kind = new(BoardFormat.Kind, "board");

    private readonly FormField _name = new("Name", "", "Used in links and commands, such as web-servers")
    {
        IsRequired = true,
        Validate = text => NodeName.IsValid(FieldText.ToEntryName(text))
            ? null
            : $"must be {NodeName.ExpectedFormat}; enter other text as the title",
    };

    private readonly FormField _title = new("Title", "", "Shown in the list of boards") { Default = "the name" };

    /// <param name="panel">The first panel of a board that is not a copy.</param>
    public NewBoardForm(ConfigItem? original, HoconObject? panel = null, string name = "")
        : base(Kind, entry: null)
    {
        var body = ConfigValueText.ParseBody(original?.Body ?? "panels = []").WithValue(["requires"], null);
        if (panel is not null)
        {
            body = body.WithValue(["panels"], new HoconArray([panel], default));
        }

        Title = original is null ? "New board" : $"Duplicate board {original.Name}";
        _name.Text = name;
        Fields = [_name, _title];
        Actions =
        [
            new FormAction("Save", state =>
            {
                if (ValidateFields())
                {
                    var board = body.WithValue(["title"], SettingText.ToScalar(_title.Text));
                    Put(state, FieldText.ToEntryName(_name.Text), ConfigJson.Serialize(board));
                }
            }),
        ];
    }

    public override string Title { get; }

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }
}
