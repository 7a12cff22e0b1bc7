namespace ClusterMonitor.Tui.Forms.Boards;

/// <summary>Saves the CSV of a chart to a file, or copies it, which also reaches the user's own computer over SSH.</summary>
internal sealed class ExportForm : Form
{
    private readonly BoardQuery _query;
    private readonly FormField _file;

    public ExportForm(BoardQuery query, string fileName)
    {
        _query = query;
        _file = new FormField("File", fileName, "A new file on the machine that runs the dashboard") { IsRequired = true };
        Fields = [_file];
        Actions = [new FormAction("Save", Save), new FormAction("Copy to clipboard", Copy)];
    }

    public override string Title => "Export CSV";

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }

    private void Save(AppState state)
    {
        if (!ValidateFields())
        {
            return;
        }

        var name = _file.Text.Trim();
        Load(state, csv =>
        {
            try
            {
                var path = Path.GetFullPath(name.StartsWith("~/", StringComparison.Ordinal)
                    ? Path.Join(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), name[2..])
                    : name);
                using (ServiceAccountScope.AccessAsRoot(path))
                using (var writer = new StreamWriter(new FileStream(path, FileMode.CreateNew)))
                {
                    writer.Write(CsvWriter.ByteOrderMark + csv);
                }

                Close(state, $"Saved {path}");
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
            {
                Message = new FormMessage(e.Message, false);
            }
        });
    }

    private void Copy(AppState state) => Load(state, csv =>
    {
        state.PendingClipboardText = csv;
        Close(state, "Sent the CSV to the terminal clipboard, if the terminal supports it");
    });

    private void Load(AppState state, Action<string> use)
    {
        Message = new FormMessage("waiting for a response from the seed");
        state.Send(_query, response =>
        {
            if (response is not BoardFrame { Explorer: { } result })
            {
                Message = new FormMessage((response as QueryRefused)?.Text ?? "no response from the seed", false);
            }
            else if (state.Form == this)
            {
                use(result.Csv);
            }
        });
    }

    private static void Close(AppState state, string notice)
    {
        state.Form = null;
        state.Notice = (notice, true);
    }
}
