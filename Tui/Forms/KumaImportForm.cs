namespace ClusterMonitor.Tui.Forms;

internal sealed class KumaImportForm() : CheckImportForm("uptime-kuma")
{
    private readonly FormField _path = new("File", "", "The path of kuma.db or of a JSON export on this host") { IsRequired = true };

    public override string Title => "Import from Uptime Kuma";

    public override IReadOnlyList<FormField> Fields => [_path, AppriseUrl, Replace];

    protected override void ReadInput(ImportConfig request) =>
        ReadPath(_path, path => request.Files.Add(KumaFileReader.Read(RequireRegularFile(path))));
}
