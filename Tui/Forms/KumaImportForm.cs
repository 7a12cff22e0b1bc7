namespace ClusterMonitor.Tui.Forms;

internal sealed class KumaImportForm() : CheckImportForm("uptime-kuma")
{
    private readonly FormField _path = new("File", "", "The path of kuma.db or of a JSON export on this host") { IsRequired = true };
    private KumaDatabaseUpload? _database;

    public override string Title => "Import from Uptime Kuma";

    public override IReadOnlyList<FormField> Fields => [_path, AppriseUrl, Replace];

    protected override void ReadInput(ImportConfig request) => ReadPath(_path, path =>
    {
        (var export, _database) = KumaFileReader.Open(RequireRegularFile(path));
        if (export is not null)
        {
            request.Files.Add(export);
        }
    });

    protected override void Send(AppState state, ImportConfig request)
    {
        if (_database is null)
        {
            base.Send(state, request);
        }
        else
        {
            SendNextPart(state, request, _database);
        }
    }

    private void SendNextPart(AppState state, ImportConfig request, KumaDatabaseUpload database)
    {
        try
        {
            Message = new FormMessage($"uploading the database: {(int)(100 * database.Progress)}%");
            state.PendingCommands.Enqueue(
                new SeedRequest("upload", database.ReadPart(), OnResponse) { Timeout = KumaDatabaseUpload.PartTimeout });
        }
        catch (UserError e)
        {
            ShowResult(state, request, new QueryRefused { Text = e.Message });
        }

        void OnResponse(object response)
        {
            switch (response)
            {
                case var _ when database != _database:
                    // The user has started another upload.
                    break;
                case KumaDatabaseReceipt { Settings: { } settings }:
                    request.Files.Add(settings);
                    base.Send(state, request);
                    break;
                case KumaDatabaseReceipt:
                    SendNextPart(state, request, database);
                    break;
                default:
                    ShowResult(state, request, response);
                    break;
            }
        }
    }
}
