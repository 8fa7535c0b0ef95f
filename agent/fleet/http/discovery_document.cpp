// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/http/discovery_document.h"

namespace qd::fleet::v1 {

namespace {

constexpr char kDocument[] = R"json({
 "kind": "discovery#restDescription",
 "discoveryVersion": "v1",
 "id": "fleet:v1",
 "name": "fleet",
 "version": "v1",
 "title": "fleet API",
 "description": "",
 "documentationLink": "http://github.com/coreos/fleet",
 "protocol": "rest",
 "icons": {
  "x16": "",
  "x32": ""
 },
 "labels": [],
 "baseUrl": "$ENDPOINT/fleet/v1/",
 "basePath": "/fleet/v1/",
 "rootUrl": "$ENDPOINT/",
 "servicePath": "fleet/v1/",
 "batchPath": "batch",
 "parameters": {},
 "auth": {},
 "schemas": {
  "Machine": {
   "id": "Machine",
   "type": "object",
   "properties": {
    "id": {
     "type": "string",
     "required": true
    },
    "primaryIP": {
     "type": "string"
    },
    "metadata": {
     "type": "object",
     "additionalProperties": {
      "type": "string"
     }
    }
   }
  },
  "MachinePage": {
   "id": "MachinePage",
   "type": "object",
   "properties": {
    "machines": {
     "type": "array",
     "items": {
      "$ref": "Machine"
     }
    },
    "nextPageToken": {
     "type": "string"
    }
   }
  },
  "UnitOption": {
   "id": "UnitOption",
   "type": "object",
   "properties": {
    "section": {
     "type": "string"
    },
    "name": {
     "type": "string"
    },
    "value": {
     "type": "string"
    }
   }
  },
  "Unit": {
   "id": "Unit",
   "type": "object",
   "properties": {
    "name": {
     "type": "string"
    },
    "options": {
     "type": "array",
     "items": {
      "$ref": "UnitOption"
     }
    },
    "desiredState": {
     "type": "string",
     "enum": [
      "inactive",
      "loaded",
      "launched"
     ]
    },
    "currentState": {
     "type": "string",
     "enum": [
      "inactive",
      "loaded",
      "launched"
     ]
    },
    "machineID": {
     "type": "string",
     "required": true
    }
   }
  },
  "UnitPage": {
   "id": "UnitPage",
   "type": "object",
   "properties": {
    "units": {
     "type": "array",
     "items": {
      "$ref": "Unit"
     }
    },
    "nextPageToken": {
     "type": "string"
    }
   }
  },
  "UnitState": {
   "id": "UnitState",
   "type": "object",
   "properties": {
    "name": {
     "type": "string"
    },
    "hash": {
     "type": "string"
    },
    "machineID": {
     "type": "string"
    },
    "systemdLoadState": {
     "type": "string"
    },
    "systemdActiveState": {
     "type": "string"
    },
    "systemdSubState": {
     "type": "string"
    }
   }
  },
  "UnitStatePage": {
   "id": "UnitStatePage",
   "type": "object",
   "properties": {
    "states": {
     "type": "array",
     "items": {
      "$ref": "UnitState"
     }
    },
    "nextPageToken": {
     "type": "string"
    }
   }
  }
 },
 "resources": {
  "Machines": {
   "methods": {
    "List": {
     "id": "fleet.Machine.List",
     "description": "The machines that are there.",
     "httpMethod": "GET",
     "path": "machines",
     "parameters": {
      "nextPageToken": {
       "type": "string",
       "location": "query"
      }
     },
     "response": {
      "$ref": "MachinePage"
     }
    },
    "Patch": {
     "id": "fleet.Machine.Patch",
     "description": "Changes metadata of machines.",
     "httpMethod": "PATCH",
     "path": "machines"
    }
   }
  },
  "Units": {
   "methods": {
    "List": {
     "id": "fleet.Unit.List",
     "description": "The units, a page at a time.",
     "httpMethod": "GET",
     "path": "units",
     "parameters": {
      "nextPageToken": {
       "type": "string",
       "location": "query"
      }
     },
     "response": {
      "$ref": "UnitPage"
     }
    },
    "Get": {
     "id": "fleet.Unit.Get",
     "description": "One unit.",
     "httpMethod": "GET",
     "path": "units/{unitName}",
     "parameters": {
      "unitName": {
       "type": "string",
       "location": "path",
       "required": true
      }
     },
     "parameterOrder": [
      "unitName"
     ],
     "response": {
      "$ref": "Unit"
     }
    },
    "Set": {
     "id": "fleet.Unit.Set",
     "description": "Stores a unit, or says what is to become of it.",
     "httpMethod": "PUT",
     "path": "units/{unitName}",
     "parameters": {
      "unitName": {
       "type": "string",
       "location": "path",
       "required": true
      }
     },
     "parameterOrder": [
      "unitName"
     ],
     "request": {
      "$ref": "Unit"
     }
    },
    "Delete": {
     "id": "fleet.Unit.Delete",
     "description": "Destroys a unit.",
     "httpMethod": "DELETE",
     "path": "units/{unitName}",
     "parameters": {
      "unitName": {
       "type": "string",
       "location": "path",
       "required": true
      }
     },
     "parameterOrder": [
      "unitName"
     ]
    }
   }
  },
  "UnitState": {
   "methods": {
    "List": {
     "id": "fleet.UnitState.List",
     "description": "What the machines report of their units.",
     "httpMethod": "GET",
     "path": "state",
     "parameters": {
      "nextPageToken": {
       "type": "string",
       "location": "query"
      },
      "unitName": {
       "type": "string",
       "location": "query"
      },
      "machineID": {
       "type": "string",
       "location": "query"
      }
     },
     "response": {
      "$ref": "UnitStatePage"
     }
    }
   }
  }
 }
})json";

} // namespace

const QByteArray &discoveryDocument()
{
    static const QByteArray document(kDocument);
    return document;
}

} // namespace qd::fleet::v1
