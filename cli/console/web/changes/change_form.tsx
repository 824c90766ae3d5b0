import { AclForm } from "./acl_form.tsx";
import type { Change, FormProps } from "./change.ts";
import { CreateForm, EditForm, PutBackForm } from "./data_forms.tsx";
import { CopyForm, DeleteForm } from "./subtree_forms.tsx";
import { UndeleteForm } from "./undelete_form.tsx";

export function ChangeForm({ change, ...more }: Omit<FormProps<Change["op"]>, "change"> & {
  readonly change: Change;
}) {
  switch (change.op) {
    case "set":
      return <EditForm change={change} {...more} />;
    case "create":
      return <CreateForm change={change} {...more} />;
    case "putBack":
      return <PutBackForm change={change} {...more} />;
    case "undelete":
      return <UndeleteForm change={change} {...more} />;
    case "setAcl":
      return <AclForm change={change} {...more} />;
    case "copy":
    case "move":
      return <CopyForm change={change} {...more} />;
    case "deleteAll":
      return <DeleteForm change={change} {...more} />;
  }
}
