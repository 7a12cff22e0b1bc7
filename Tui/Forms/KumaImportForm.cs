using ClusterMonitor.Tui.Forms.Settings;

namespace ClusterMonitor.Tui.Forms;

/// <summary>Imports the monitors of Uptime Kuma from a file on the host that runs the dashboard.</summary>
internal sealed class KumaImportForm : Form
{
    private const int MaxListedNotes = 5;

    private readonly FormField _path = new("File", "", "The path of kuma.db or of a JSON export on this host") { IsRequired = true };

    public override string Title => "Import from Uptime Kuma";

    public override IReadOnlyList<FormField> Fields => [_path];

    public override IReadOnlyList<FormAction> Actions =>
        [new("Preview", state => Send(state, isDryRun: true)), new("Import", state => Send(state, isDryRun: false))];

    private static string Describe(ImportReport report, bool isDryRun)
    {
        var entries = report.Entries.Select(ImportedEntryDto.From).ToList();
        var counts = entries.CountBy(entry => entry.Change).Select(change => $"{change.Value} {change.Key}").DefaultIfEmpty("no entries");
        List<string> notes =
        [
            .. entries.Where(entry => entry.Reason is not null).Select(entry => $"Skipped {entry.Name}: {entry.Reason}"),
            .. entries.SelectMany(entry => entry.Notes, (entry, note) => $"{entry.Name}: {note}"),
            .. report.Warnings,
        ];
        List<string> lines = [$"{(isDryRun ? "Preview" : "Imported")}: {string.Join(", ", counts)}."];
        if (notes.Count > MaxListedNotes)
        {
            lines.Add($"For all {notes.Count} notes, run `clustermonitor import uptime-kuma FILE --dry-run`.");
        }

        return string.Join('\n', lines.Concat(notes.Take(MaxListedNotes)));
    }

    private ImportFile? ReadFile()
    {
        try
        {
            // Reading a pipe or device would block the dashboard. Their length is 0.
            var path = _path.Text.Trim();
            return File.Exists(path) && (new FileInfo(path).ResolveLinkTarget(true) ?? new FileInfo(path)) is not FileInfo { Length: > 0 }
                ? throw new UserError($"{path} is empty or is not a regular file")
                : KumaFileReader.Read(path);
        }
        catch (Exception e) when (e is UserError or IOException or UnauthorizedAccessException)
        {
            _path.Error = e.Message;
            ShowFieldErrors();
            return null;
        }
    }

    private void Send(AppState state, bool isDryRun)
    {
        if (!ValidateFields() || ReadFile() is not { } file)
        {
            return;
        }

        Message = new FormMessage("waiting for a response from the seed");
        state.Send(state.WithUser(new ImportConfig { Format = "uptime-kuma", Files = { file }, DryRun = isDryRun }), response =>
        {
            Message = response is ImportReport report
                ? new FormMessage(Describe(report, isDryRun), true)
                : new FormMessage(EntryActions.GetError(response), false);
            if (state.Form != this)
            {
                state.Notice = (Message.Text.Split('\n')[0], response is ImportReport);
            }
            else if (response is ImportReport && !isDryRun)
            {
                state.Form = new MessageForm(Title, Message.Text);
            }
        });
    }
}
