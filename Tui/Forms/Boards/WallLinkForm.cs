using System.Text.Json.Nodes;
using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Forms.Settings;

namespace ClusterMonitor.Tui.Forms.Boards;

/// <summary>Creates a link that shows one board on a wall screen.</summary>
internal sealed class WallLinkForm : Form
{
    public static readonly ConfigKind Kind = new(WallLinkDto.Kind, "wall link");

    private readonly FormField _name = new("Name", "", "Identifies the link when you revoke it, such as lobby")
    {
        Default = "the name of the board",
        Validate = OptionValidators.ValidateNodeName,
    };

    private readonly FormField _board;
    private readonly FormField _range;
    private readonly FormField _variables;

    public WallLinkForm(string board, string range = "1h", IEnumerable<BoardVariable>? variables = null)
    {
        var terms = (variables ?? []).SelectMany(v => v.Selected.DefaultIfEmpty("").Select(value => $"{v.Name}={value}"));
        _board = new FormField("Board", board, "A name from the list of boards") { IsRequired = true };
        _range = new FormField("Time range", range, "For example, 15m, 6h or 7d") { IsRequired = true };
        _variables = new FormField("Variables", string.Join(", ", terms), "For example, node=db-1, node=db-2. An empty value means all")
        {
            Default = "the board's defaults",
        };
        Fields = [_name, _board, _range, _variables];
        Actions = [new FormAction("Create link", Create)];
        Message = new FormMessage("The link shows this board in a browser without signing in, and nothing else.");
    }

    public override string Title => "New wall link";

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }

    public static PutConfig CreateRequest(string name, string board, string range, IEnumerable<string> variables) => new()
    {
        Kind = Kind.Name,
        Name = name,
        Body = new JsonObject
        {
            ["board"] = board,
            ["range"] = range,
            ["variables"] = new JsonArray([.. variables.Select(term => (JsonNode?)term)]),
        }.ToJsonString(),
        Precondition = new ConfigPrecondition { IfNoneMatch = { "*" } },
    };

    private void Create(AppState state)
    {
        if (!ValidateFields())
        {
            return;
        }

        var board = _board.Text.Trim();
        var terms = _variables.Text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        var request = CreateRequest(_name.Text.Trim() is { Length: > 0 } name ? name : board, board, _range.Text.Trim(), terms);
        state.Send(state.WithUser(request), response =>
        {
            if (response is not ConfigResult { GeneratedSecret: var url })
            {
                Message = new FormMessage(EntryActions.GetError(response), false);
            }
            else if (state.Form is null || state.Form == this)
            {
                var form = new LinkForm("Wall link", url, WallLinkDto.DescribeUrl(url));
                state.Form = form;
                state.View.OnEntryAdded(state, Kind.Name, request.Name);
                if (terms.Length > 0)
                {
                    state.Send(BoardSelections.CreateQuery(board, terms, state.Clock.ViewTimeMs), frame => AddWarnings(form, frame));
                }
            }
        });
    }

    private static void AddWarnings(LinkForm form, object response) => form.AddLines(response is BoardFrame frame
        ? BoardSelections.FindUnknownValues(frame)
        : [$"warning: cannot verify the values of the variables: {EntryActions.GetError(response)}"]);
}
