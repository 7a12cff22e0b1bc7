namespace ClusterMonitor.Tui.Forms.Settings;

/// <summary>Sets or removes labels on several nodes, and keeps their other labels.</summary>
internal sealed class LabelNodesForm : Form
{
    private const int MaxListed = 8;

    public LabelNodesForm(List<string> names)
    {
        var labels = new FormField("Set", "", "For example, role=db, team=shop")
        {
            Default = "none",
            Validate = text => LabelText.Split(text).Select(OptionValidators.ValidateLabel).FirstOrDefault(error => error is not null),
        };
        var unset = new FormField("Remove", "", "The keys of assigned labels, such as team") { Default = "none" };
        Title = $"Labels of {Quantity.FormatCount(names.Count, "node")}";
        Fields = [labels, unset];
        Message = new FormMessage(
            string.Join(", ", names.Take(MaxListed)) + (names.Count > MaxListed ? $" and {names.Count - MaxListed} more" : ""));
        Actions = [new FormAction("Save", Save)];

        void Save(AppState state)
        {
            if (!ValidateFields())
            {
                return;
            }

            var request = new LabelNodes
            {
                Nodes = { names },
                Labels = { LabelText.ToDictionary(LabelText.Split(labels.Text)) },
                Unset = { unset.Text.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries) },
            };
            state.SendCommand(request, (text, succeeded) =>
            {
                Message = new FormMessage(text, succeeded);
                if (succeeded)
                {
                    state.Notice = (text, true);
                }

                if (succeeded && state.Form == this)
                {
                    state.Form = null;
                }
            });
        }
    }

    public override string Title { get; }

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }
}
