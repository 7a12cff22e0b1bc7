using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Forms.Settings;
using Hocon;

namespace ClusterMonitor.Tui.Forms.Boards;

/// <summary>Creates a board that is empty or a copy of another one.</summary>
internal sealed class NewBoardForm : SettingsForm
{
    public static readonly ConfigKind Kind = new(BoardFormat.Kind, "board");

    private readonly FormField _name = new("Name", "", "Used in links and commands, such as web-servers")
    {
        IsRequired = true,
        Validate = OptionValidators.ValidateNodeName,
    };

    private readonly FormField _title = new("Title", "", "Shown in the list of boards") { Default = "the name" };

    public NewBoardForm(ConfigItem? original)
        : base(Kind, entry: null)
    {
        var body = ConfigValueText.ParseBody(original?.Body ?? "panels = []").WithValue(["requires"], null);
        Title = original is null ? "New board" : $"Copy board {original.Name}";
        Fields = [_name, _title];
        Actions =
        [
            new FormAction("Save", state =>
            {
                if (ValidateFields())
                {
                    Put(state, _name.Text.Trim(), ConfigJson.Serialize(body.WithValue(["title"], SettingText.ToScalar(_title.Text))));
                }
            }),
        ];
    }

    public override string Title { get; }

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }
}
